'use client'

import { Component, type ReactNode } from 'react'
import { RecordedState } from '@/app/_client/freshness'
import { useLazyCode } from '@/app/_client/lazyCode'
import { useClustersSelector } from '@/app/_client/queries'
import { usePageFailure } from '@/app/_client/usePageFailure'
import { Button } from '@/app/_ui/Button'
import { LoadingState } from '@/app/_ui/States'
import { replacementOf } from './replacementOf'
import { type ScreenId, screenCode } from './screenCode'
import type { FoundScreen, ScreenProps } from './screenPaths'

function LazyScreen({ path, ...props }: ScreenProps & { readonly path: ScreenId }) {
  const ScreenComponent = useLazyCode(screenCode[path])
  return ScreenComponent === undefined ? <LoadingState /> : <ScreenComponent {...props} />
}

/** Renders the screen that matches the URL. An error boundary keeps a failure from affecting the rest of the page. */
export function Screen({ found }: { found: FoundScreen }) {
  const { path, cluster } = useClustersSelector((clusters) => replacementOf(found, clusters)) ?? found
  const screenKey = [path, cluster, ...found.parts].join('/')
  const screen = <LazyScreen path={path} cluster={cluster ?? ''} parts={found.parts} />
  return (
    <ErrorBoundary key={screenKey}>
      {path.startsWith('workloads') ? <RecordedState cluster={cluster ?? ''}>{screen}</RecordedState> : screen}
    </ErrorBoundary>
  )
}

class ErrorBoundary extends Component<{ readonly children: ReactNode }, { readonly error: unknown }> {
  override state = { error: null }
  static getDerivedStateFromError(error: unknown) {
    return { error }
  }
  override render() {
    const { error } = this.state
    return error === null ? this.props.children : <ScreenError error={error} />
  }
}

/** Shown when a screen throws while rendering or fails to load, for example while the server is unreachable. */
function ScreenError({ error }: { error: unknown }) {
  const { title, detail, action } = usePageFailure(error)
  const reload = () => window.location.reload()
  return (
    <section className="panel state" role="alert">
      <p>
        <b>{title}</b>
      </p>
      {detail !== undefined && <p className="mid">{detail}</p>}
      <Button onClick={reload}>{action}</Button>
    </section>
  )
}
