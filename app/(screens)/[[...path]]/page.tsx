import { notFound, redirect } from 'next/navigation'
import { preload } from 'react-dom'
import { findScreen } from '@/app/_screens/screenPaths'
import { routes } from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'

interface PageProps {
  readonly params: Promise<{ readonly path?: readonly string[] }>
}

/** The route of every screen. It only validates the path, because `Frame` renders the screen. */
export default async function ScreenPage({ params }: PageProps) {
  const { path = [] } = await params
  const pathname = `/${path.join('/')}`
  if (path.length === 2 && path[0] === 'c') redirect(`${pathname}/overview`)
  if (findScreen(pathname) === null) notFound()
  // Every screen needs the cluster list, so the browser fetches it while the scripts are still loading.
  preload(withBasePath(routes.clusters.path), { as: 'fetch', crossOrigin: 'anonymous' })
  return null
}
