import { BroadcastChannel } from 'node:worker_threads'
import type { StreamTopic } from '../contract'

/**
 * Announces commits to all threads of this process. The collector forwards its announcements to the main process, which
 * forwards those of job topics to the collector. An announcement only prompts readers to check the database for
 * changes, so it may be repeated or follow a rollback.
 */

/**
 * The topics that give background jobs work. Pages do not get them.
 * - `settings`: anything that the operator log records, and the rules of the configuration file.
 * - `audit`: requests that have to be matched to changes.
 */
export const jobTopics = ['settings', 'audit'] as const
export type JobTopic = (typeof jobTopics)[number]
export type CommitTopic = StreamTopic | JobTopic

const channelName = 'etcdscope commits'
/** Each job topic has its own channel, so that recording does not wake the jobs. */
const channelOf = (topic: JobTopic) => `${channelName} ${topic}`
const pending = new Set<CommitTopic>()

/** Safe to call inside a synchronous transaction, because the message is sent only after the transaction ends. */
export function announceCommit(topics: readonly CommitTopic[]): void {
  if (pending.size === 0 && topics.length > 0) queueMicrotask(sendPending)
  for (const topic of topics) pending.add(topic)
}

function sendPending(): void {
  for (const topic of jobTopics) if (pending.delete(topic)) send(channelOf(topic), [])
  if (pending.size > 0) send(channelName, [...pending])
  pending.clear()
}

function send(name: string, topics: readonly CommitTopic[]): void {
  // The channel is not kept open, because this thread would then wake up for every other thread's commits.
  const channel = new BroadcastChannel(name)
  channel.postMessage(topics)
  channel.close()
}

type Listener = (topics: readonly StreamTopic[]) => void

function listen(name: string, listener: Listener): () => void {
  const channel = new BroadcastChannel(name)
  channel.onmessage = (event) => listener((event as { data: StreamTopic[] }).data)
  channel.unref()
  return () => channel.close()
}

/** Calls `listener` with the changed topics of each announcement. Returns a function that stops it. */
export const onCommit = (listener: Listener): (() => void) => listen(channelName, listener)

/** Calls `listener` for each announcement of the topic. Returns a function that stops it. */
export const onJobCommit = (topic: JobTopic, listener: () => void): (() => void) => listen(channelOf(topic), listener)
