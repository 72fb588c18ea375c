#!/usr/bin/env node
import { existsSync, readFileSync } from 'node:fs'
import { nodeVersionError } from './checkNode.mjs'
import { limitAllocator } from './limitAllocator.mjs'

/**
 * The `etcdscope` command. An installed package is already built. A checkout first builds what has changed. The working
 * directory stays the same, because relative paths in settings are resolved from it.
 */
const args = process.argv.slice(2)
limitAllocator(args)
const isCheckout = existsSync(new URL('./prepare.mjs', import.meta.url))
const versionError = nodeVersionError()

if (args.length === 1 && ['--version', '-v'].includes(args[0])) {
  console.log(JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')).version)
} else if (versionError !== null) {
  console.error(`etcdscope: ${versionError}`)
  process.exitCode = 1
} else if (isCheckout) {
  const { startFromCheckout } = await import('./startFromCheckout.mjs')
  await startFromCheckout(args)
} else {
  const { run } = await import(new URL('../bundle/dist/etcdscope.js', import.meta.url).href)
  await run(args)
}
