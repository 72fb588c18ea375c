import { join } from 'node:path'
import type { DemoMessage } from '../config/clusters/demoCluster'
import type { DemoStep } from '../contract'
import type { ChildReport } from './messages'
import { type ChildOptions, startProcess, superviseChild } from './supervisedChild'

export interface DemoProcess {
  /** Null until the demo has started and generated its history, and after it was stopped. */
  readonly endpoints: string[] | null
  readonly step: DemoStep
  /** Calls `listener` when the demo is ready, which it may already be, and when a restart changes its ports. */
  onEndpoints(listener: (endpoints: string[]) => void): void
  stop(): Promise<void>
}

interface DemoProcessOptions extends Pick<ChildOptions, 'onReport' | 'clock' | 'log'> {
  readonly projectDir: string
  readonly dataDir: string
  readonly env: NodeJS.ProcessEnv
  readonly message: DemoMessage
}

/** Starts the demo process, keeps it running and follows its progress. */
export function startDemoProcess(options: DemoProcessOptions): DemoProcess {
  const env = { ...options.env, ETCDSCOPE_DEMO_DIR: join(options.dataDir, 'demo') }
  let endpoints: string[] | null = null
  let step: DemoStep = options.message.history === undefined ? 'connect' : 'generate'
  let listener: ((endpoints: string[]) => void) | null = null
  let isStopped = false

  function onReport(report: ChildReport): void {
    options.onReport(report)
    if (report.type === 'progress') step = report.step
    if (report.type !== 'ready' || report.endpoints === undefined || isStopped) return
    step = 'connect'
    if (endpoints?.join() === report.endpoints.join()) return
    endpoints = report.endpoints
    listener?.(endpoints)
  }
  const child = superviseChild({
    name: 'demo',
    start: () => startProcess(join(options.projectDir, 'dist/demo.js'), env),
    // A demo that is restarted after a crash generates no history, because the collector is already recording it.
    message: (): DemoMessage => (endpoints === null ? options.message : {}),
    onReport,
    clock: options.clock,
    log: options.log,
  })
  return {
    get endpoints() {
      return endpoints
    },
    get step() {
      return step
    },
    onEndpoints(given) {
      listener = given
      if (endpoints !== null) given(endpoints)
    },
    stop() {
      isStopped = true
      endpoints = null
      return child.stop()
    },
  }
}
