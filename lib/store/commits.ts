import { BroadcastChannel } from 'node:worker_threads'
import type { StreamTopic } from '../contract'

/**
 * Announces commits to all threads of this process. The collector forwards its announcements to the main process. An
 * announcement only prompts readers to check the database for changes, so it may be repeated or follow a rollback.
 */

const channelName = 'etcdscope commits'
const pending = new Set<StreamTopic>()

/** Safe to call inside a synchronous transaction, because the message is sent only after the transaction ends. */
export function announceCommit(topics: readonly StreamTopic[]): void {
  if (pending.size === 0 && topics.length > 0) queueMicrotask(sendPending)
  for (const topic of topics) pending.add(topic)
}

function sendPending(): void {
  // The channel is not kept open, because this thread would then wake up for every other thread's commits.
  const channel = new BroadcastChannel(channelName)
  channel.postMessage([...pending])
  channel.close()
  pending.clear()
}

/** Calls `listener` with the changed topics of each announcement. Returns a function that stops it. */
export function onCommit(listener: (topics: readonly StreamTopic[]) => void): () => void {
  const channel = new BroadcastChannel(channelName)
  channel.onmessage = (event) => listener((event as { data: StreamTopic[] }).data)
  channel.unref()
  return () => channel.close()
}
