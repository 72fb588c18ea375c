import { spawn } from 'node:child_process'
import { mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { build } from 'esbuild'

/** Helper programs run as separate processes. They are bundled in advance, so that compiling them is not measured. */

const fileOf = (program: string) => path.resolve(import.meta.dirname, `../../dist/bench-${program}-${process.pid}.mjs`)
const load = 'putLoad'

/** Bundles `<program>.ts` from this folder, and returns the path of the bundle. */
export async function bundleProgram(program: string): Promise<string> {
  const outfile = fileOf(program)
  await mkdir(path.dirname(outfile), { recursive: true })
  await build({
    entryPoints: [path.resolve(import.meta.dirname, `${program}.ts`)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    logLevel: 'error',
  })
  return outfile
}

export const discardProgram = (program: string): Promise<void> => rm(fileOf(program), { force: true })

export async function prepareLoad(): Promise<void> {
  await bundleProgram(load)
}

export const discardLoad = (): Promise<void> => discardProgram(load)

export interface LoadResult {
  readonly puts: number
  readonly seconds: number
  /** The revision and Unix time of each acknowledged put, in `paced` mode. Unix time is comparable across processes. */
  readonly acknowledged?: [revision: number, atMs: number][]
}

export function runLoad(endpoint: string, ...args: (string | number)[]): Promise<LoadResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [fileOf(load), endpoint, ...args.map(String)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    let text = ''
    child.stdout.on('data', (chunk: Buffer) => {
      text += chunk.toString()
    })
    child.once('error', reject)
    child.once('exit', (code) => {
      if (code === 0) resolve(JSON.parse(text) as LoadResult)
      else reject(new Error(`the load generator ended with ${code}`))
    })
  })
}
