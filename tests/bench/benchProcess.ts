import { mkdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { build } from 'esbuild'

/** Helper programs run as separate processes. They are bundled in advance, so that compiling them is not measured. */

const fileOf = (program: string) => path.resolve(import.meta.dirname, `../../dist/bench-${program}-${process.pid}.mjs`)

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
