import { traced } from '../../core/tracing'
import { databasePath, engineOf } from '../sql/engine/openDatabase'
import type { CallTarget } from './messages'
import type { MethodTable, ThreadRoute } from './methods'

/** Sends a call to a thread. The route, which methods.ts lists for each method, selects the thread. */
export type Dispatch = (route: ThreadRoute, target: CallTarget, args?: readonly unknown[]) => Promise<unknown>

/** Opens a store in its threads, and returns a function that builds its proxy. Closing the threads closes the store. */
export async function remoteStore<Store>(
  databaseUrl: string,
  { store, routes }: MethodTable<Store>,
  dispatch: Dispatch,
) {
  const routed = Object.entries(routes) as [ThreadRoute, readonly string[]][]
  // Opens the store now instead of on first use. Opening a writer waits for all running transactions,
  // and a lease renewal must not be delayed by that.
  for (const [route] of routed) if (route !== 'cluster') await dispatch(route, { store, method: null })
  const system = engineOf(databasePath(databaseUrl))

  function proxy(route: ThreadRoute, target: CallTarget & { method: string }) {
    const call = (...args: unknown[]) => dispatch(route, target, args)
    // `follow` runs for as long as a cluster is recorded, so it is not traced as a transaction.
    if (store === 'reader' || store === 'access' || target.method === 'follow') return call
    const attributes = { 'db.system.name': system, 'db.operation.name': target.method }
    return (...args: unknown[]) => traced('store transaction', { attributes }, () => call(...args))
  }

  return (actor?: string | null) => {
    const methods = routed.flatMap(([route, names]) =>
      names.map((method) => [method, proxy(route, { store, method, actor })]),
    )
    return { ...Object.fromEntries(methods), close: async () => undefined } as Store
  }
}

/** Closes the threads if opening fails, because they would keep the process alive. */
export async function withThreads<Stores>(parts: readonly { close(): Promise<void> }[], open: () => Promise<Stores>) {
  const close = async () => void (await Promise.all(parts.map((part) => part.close())))
  try {
    return { ...(await open()), close }
  } catch (error) {
    await close()
    throw error
  }
}
