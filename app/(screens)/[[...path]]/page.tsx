import { stringify } from 'node:querystring'
import { notFound, redirect } from 'next/navigation'
import { preload } from 'react-dom'
import { withGrafanaRange } from '@/app/_client/grafanaRange'
import { findScreen } from '@/app/_screens/screenPaths'
import { preloadedRoutes, routes } from '@/lib/contract/plain'
import { withBasePath } from '@/lib/core/basePath'

interface PageProps {
  readonly params: Promise<{ readonly path?: readonly string[] }>
  readonly searchParams: Promise<Record<string, string | string[] | undefined>>
}

/** nginx answers 502 if all headers exceed 4 kB. */
const maxLocationLength = 1_200

function leadTo(target: string) {
  if (target.length <= maxLocationLength) redirect(target)
  return <meta httpEquiv="refresh" content={`0;url=${withBasePath(target)}`} />
}

/** The route of every screen. It only checks the address, because `Frame` renders the screen. */
export default async function ScreenPage({ params, searchParams }: PageProps) {
  const { path = [] } = await params
  const pathname = `/${path.join('/')}`
  const search = stringify(await searchParams)
  if (path.length === 2 && path[0] === 'c') return leadTo(`${pathname}/overview${search && `?${search}`}`)
  const screen = findScreen(pathname) ?? notFound()
  const hasOwnEnds = screen.path === 'compare' || screen.path === 'history/object'
  const withRange = withGrafanaRange(new URLSearchParams(search), hasOwnEnds, Date.now())
  if (withRange !== null) return leadTo(`${pathname}?${withRange}`)
  for (const name of preloadedRoutes)
    preload(withBasePath(routes[name].path), { as: 'fetch', crossOrigin: 'anonymous' })
  return null
}
