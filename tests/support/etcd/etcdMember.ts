import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, fstatSync, openSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import path from 'node:path'
import type { Certificates } from '../network/certificates'
import { until } from '../until'

interface EtcdMemberOptions {
  readonly name: string
  readonly endpoint: string
  readonly peerUrl: string
  /** The URL that other members connect to. It is either a proxy or `peerUrl`. */
  readonly peerUrlForOthers: string
  readonly binary: string
  readonly folder: string
  readonly args: readonly string[]
  readonly certificates: Certificates | null
  /** The URL for /health and /metrics, if it differs from the client URL. */
  readonly httpUrl?: string | undefined
  /** A command that replaces itself with etcd, such as `ip netns exec NAME`. */
  readonly launcher?: readonly string[]
}

/** One etcd process. It is killed when the test process exits, if it is still running. */
export class EtcdMember {
  readonly name: string
  readonly endpoint: string
  readonly peerUrl: string
  readonly peerUrlForOthers: string
  readonly dataDir: string
  readonly logFile: string
  /** The offset in the log file at which each run of the process begins. */
  readonly logOffsets: number[] = []
  readonly #options: EtcdMemberOptions
  #child: ChildProcess | null = null
  #extraArgs: readonly string[] = []
  #wasSignalled = false
  readonly #killAtExit = () => this.#child?.kill('SIGKILL')

  constructor(options: EtcdMemberOptions) {
    this.#options = options
    this.name = options.name
    this.endpoint = options.endpoint
    this.peerUrl = options.peerUrl
    this.peerUrlForOthers = options.peerUrlForOthers
    this.dataDir = path.join(options.folder, `${options.name}.etcd`)
    this.logFile = path.join(options.folder, `${options.name}.log`)
  }

  /** Null while the member is down. */
  get pid(): number | null {
    return this.#child?.pid ?? null
  }

  /** True while the first process runs, and `kill` has sent it no signal. */
  get isUndisturbed(): boolean {
    return this.#child !== null && this.logOffsets.length === 1 && !this.#wasSignalled
  }

  /** Starts the process and waits until it is healthy. */
  async start(extraArgs: readonly string[] = this.#extraArgs): Promise<void> {
    this.spawn(extraArgs)
    await this.waitHealthy()
  }

  /** Starts the process without waiting. */
  spawn(extraArgs: readonly string[] = this.#extraArgs): void {
    if (this.#child) throw new Error(`${this.name} is already running`)
    this.#extraArgs = extraArgs
    const { binary, args, httpUrl, launcher = [] } = this.#options
    const log = openSync(this.logFile, 'a')
    this.logOffsets.push(fstatSync(log).size)
    const flags = [
      ['--name', this.name],
      ['--data-dir', this.dataDir],
      ['--listen-client-urls', this.endpoint],
      ['--advertise-client-urls', this.endpoint],
      ['--listen-peer-urls', this.peerUrl],
      ['--initial-advertise-peer-urls', this.peerUrlForOthers],
      ['--logger', 'zap'],
      httpUrl ? ['--listen-client-http-urls', httpUrl] : [],
    ].flat()
    const [command = binary, ...rest] = [...launcher, binary, ...flags, ...args, ...extraArgs]
    const child = spawn(command, rest, { stdio: ['ignore', log, log] })
    closeSync(log)
    this.#child = child
    process.on('exit', this.#killAtExit)
    const onExit = () => {
      process.off('exit', this.#killAtExit)
      if (this.#child === child) this.#child = null
    }
    child.once('exit', onExit)
    child.once('error', onExit)
  }

  async waitHealthy(): Promise<void> {
    try {
      await until(`${this.name} to be healthy`, async () => {
        if (!this.#child) throw new Error(`${this.name} ended`)
        return await this.#healthy()
      })
    } catch (error) {
      const log = await readFile(this.logFile, 'utf8').catch(() => '')
      throw new Error(`${messageOf(error)}\n${log.split('\n').slice(-8).join('\n')}`)
    }
  }

  /** Sends the signal. For a terminating signal, it waits until the process has exited. */
  async kill(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child
    if (!child) return
    const ends = signal === 'SIGKILL' || signal === 'SIGTERM' || signal === 'SIGINT'
    const exited = ends ? new Promise((resolve) => child.once('exit', resolve)) : null
    this.#wasSignalled = true
    child.kill(signal)
    await exited
  }

  stop(): Promise<void> {
    return this.kill('SIGTERM')
  }

  async restart(): Promise<void> {
    await this.stop()
    await this.start()
  }

  #healthy(): Promise<boolean> {
    const { certificates, endpoint, httpUrl } = this.#options
    const tls = certificates && { ca: certificates.ca, cert: certificates.clientCert, key: certificates.clientKey }
    const request = tls && !httpUrl ? httpsRequest : httpRequest
    return new Promise((resolve) => {
      const healthRequest = request(
        // A cluster that a test corrupts on purpose can raise its alarm before the first check.
        `${httpUrl ?? endpoint}/health?exclude=CORRUPT`,
        { ...tls, timeout: 1000, agent: false },
        (response) => {
          response.resume()
          response.once('end', () => resolve(response.statusCode === 200))
        },
      )
      healthRequest.once('timeout', () => healthRequest.destroy())
      healthRequest.once('error', () => resolve(false))
      healthRequest.end()
    })
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
