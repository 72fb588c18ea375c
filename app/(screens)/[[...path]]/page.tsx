import { stringify } from 'node:querystring'
import { notFound, redirect } from 'next/navigation'
import { preload } from 'react-dom'
import { findScreen } from '@/app/_screens/screenPaths'
import { preloadedRoutes, routes } from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'

interface PageProps {
  readonly params: Promise<{ readonly path?: readonly string[] }>
  readonly searchParams: Promise<Record<string, string | string[] | undefined>>
}

/** The route of every screen. It only validates the path, because `Frame` renders the screen. */
export default async function ScreenPage({ params, searchParams }: PageProps) {
  const { path = [] } = await params
  const pathname = `/${path.join('/')}`
  if (path.length === 2 && path[0] === 'c') {
    const search = stringify(await searchParams)
    redirect(`${pathname}/overview${search && `?${search}`}`)
  }
  if (findScreen(pathname) === null) notFound()
  for (const name of preloadedRoutes)
    preload(withBasePath(routes[name].path), { as: 'fetch', crossOrigin: 'anonymous' })
  return null
}
