import { notFound, redirect } from 'next/navigation'
import { preload } from 'react-dom'
import { findScreen } from '@/app/_screens/screenPaths'
import { routes } from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'

interface PageProps {
  readonly params: Promise<{ readonly path?: readonly string[] }>
}

/** Every screen's address. What stands there is drawn by the frame, in the browser as on the server. */
export default async function ScreenPage({ params }: PageProps) {
  const { path = [] } = await params
  const pathname = `/${path.join('/')}`
  if (path.length === 2 && path[0] === 'c') redirect(`${pathname}/overview`)
  if (findScreen(pathname) === null) notFound()
  // Every screen waits for the clusters: the browser asks for them while it still reads the page's code.
  preload(withBasePath(routes.clusters.path), { as: 'fetch', crossOrigin: 'anonymous' })
  return null
}
