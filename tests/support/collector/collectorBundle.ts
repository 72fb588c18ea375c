import { rm } from 'node:fs/promises'
import path from 'node:path'
import { build } from 'esbuild'
import { serverBundle } from '../../../scripts/serverBundle.mjs'

/** Bundles a collector program for Node into `dist`, where it can resolve packages and migrations. */
export async function bundleCollector(
  entry = path.resolve(import.meta.dirname, 'collectorProcess.ts'),
): Promise<{ readonly file: string; remove(): Promise<void> }> {
  const outdir = path.resolve(import.meta.dirname, `../../../dist/test-collector-${process.pid}`)
  // Without code splitting, the program would load every package at startup, even those that are needed only on demand.
  await build({ ...serverBundle, entryPoints: { main: entry }, outdir, sourcemap: false })
  return { file: path.join(outdir, 'main.js'), remove: () => rm(outdir, { recursive: true, force: true }) }
}
