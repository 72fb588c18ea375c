import { isMainThread } from 'node:worker_threads'

// Skips worker threads, which inherit `--import`. They run the built bundle, so the loader would only slow them down.
if (isMainThread) {
  await import('@oxc-node/core/register')
  const { reduceV8BackgroundWork } = await import('../../lib/core/system/v8Flags.ts')
  reduceV8BackgroundWork()
}
