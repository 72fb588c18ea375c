import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { keepLogsOf } from '../evidence'
import { program } from '../processes/programs'
import { until } from '../until'

export interface RunningProgram {
  readonly url: string
  readonly pid: number | undefined
  stop(): Promise<void>
}

/** Starts the program on loopback and waits until it is ready. `config` is written as JSON, which is valid YAML. */
export async function startPrometheusProgram(
  name: 'prometheus' | 'prometheus-alertmanager',
  port: number,
  folder: string,
  config: object,
  flags: readonly string[] = [],
): Promise<RunningProgram> {
  const configFile = path.join(folder, `${name}.yml`)
  await writeFile(configFile, JSON.stringify(config))
  const data = path.join(folder, `${name}-data`)
  const own =
    name === 'prometheus'
      ? [`--storage.tsdb.path=${data}`]
      : [`--storage.path=${data}`, '--cluster.listen-address=', '--log.level=warn']
  const url = `http://127.0.0.1:${port}`
  const logFile = path.join(folder, `${name}.log`)
  const log = openSync(logFile, 'a')
  const args = [`--config.file=${configFile}`, `--web.listen-address=127.0.0.1:${port}`, ...own, ...flags]
  const child = spawn(program(name), args, { stdio: ['ignore', log, log] })
  closeSync(log)
  const exited = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  const killAtExit = () => child.kill('SIGKILL')
  process.on('exit', killAtExit)
  const saveLogs = keepLogsOf(name, folder)
  const stop = async () => {
    process.off('exit', killAtExit)
    child.kill('SIGTERM')
    await exited
    saveLogs()
  }
  try {
    await until(`${name} to be ready`, async () => {
      if (child.exitCode !== null) throw new Error(`${name} ended:\n${await readFile(logFile, 'utf8')}`)
      const response = await fetch(`${url}/-/ready`).catch(() => null)
      // With basic auth, a 401 also shows that the server is up.
      return response?.ok === true || response?.status === 401
    })
  } catch (error) {
    await stop()
    throw error
  }
  return { url, pid: child.pid, stop }
}
