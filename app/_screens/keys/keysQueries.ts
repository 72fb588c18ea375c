'use client'

import type { QueryClient } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import type { Change, KeyItem, KeyName } from '@/lib/contract'

/** Queries of the keys screen. Queries for `now` are refetched on writes. Those for a past time stay cached. */
export const PAGE_KEYS = 1000
const SETTLED_MS = 30_000
const HEAVY_MS = 1000
/** The maximum number of single-child levels, such as `/` and `/registry/`, that are skipped at the root. */
const SKIPPED_LEVELS = 6

const topicOf = (at: string) => (at === 'now' ? 'changes' : 'moment')

/** Identifies a branch by its text, or by base64url if it is not UTF-8. */
export interface BranchName {
  readonly prefix: string
  readonly prefixBase64?: string | undefined
}

/** A stable ID for maps and URLs. The two forms cannot collide, because text ends in "/" and base64url has none. */
export const branchId = ({ prefix, prefixBase64 }: BranchName): string =>
  prefixBase64 === undefined ? prefix : `base64:${prefixBase64}`

export function branchOfId(id: string): BranchName {
  const base64 = /^base64:([A-Za-z0-9_-]+)$/.exec(id)?.[1]
  return base64 === undefined ? { prefix: id } : { prefix: '', prefixBase64: base64 }
}

export interface Level {
  /** The parent of `items`. It is deeper than the requested branch if single-child levels were skipped. */
  readonly base: BranchName
  readonly items: readonly KeyItem[]
  readonly nextCursor: string | null
}

export interface LevelQuestion {
  readonly cluster: string
  readonly at: string
  readonly branch: BranchName
  readonly pages: number
  readonly isRoot: boolean
  /** The last known number of keys in the branch. Large branches are refetched less often. */
  readonly count: number
}

export function levelQuery(client: QueryClient, question: LevelQuestion) {
  const keyOf = (pages: number) =>
    [
      topicOf(question.at),
      question.cluster,
      'level',
      question.at,
      branchId(question.branch),
      question.isRoot,
      pages,
    ] as const
  return {
    queryKey: keyOf(question.pages),
    queryFn: async ({ signal }: { signal: AbortSignal }): Promise<Level> => {
      const known = client.getQueryData<Level>(keyOf(question.pages))
      const shorter = client.getQueryData<Level>(keyOf(question.pages - 1))
      // To load one more page, extend the cached pages. Their cursor pins the revision.
      const grows = known === undefined && shorter !== undefined && shorter.nextCursor !== null
      return grows ? await nextPage(question, shorter, signal) : await readLevel(question, signal)
    },
    staleTime: question.at === 'now' ? 0 : SETTLED_MS,
    meta: { everyMs: HEAVY_MS + Math.round(question.count / 20) + HEAVY_MS * (question.pages - 1) },
  }
}

async function readLevel(question: LevelQuestion, signal: AbortSignal): Promise<Level> {
  let level = await firstPage(question, question.branch, signal)
  for (let skipped = 0; question.isRoot && skipped < SKIPPED_LEVELS; skipped++) {
    const only = level.items.length === 1 ? level.items[0] : undefined
    if (only === undefined || !('prefix' in only) || only.prefixBase64 !== undefined) break
    level = await firstPage(question, { prefix: only.prefix }, signal)
  }
  while (level.nextCursor !== null && level.items.length < question.pages * PAGE_KEYS) {
    level = await nextPage(question, level, signal)
  }
  return level
}

const paramsOf = (question: LevelQuestion, base: BranchName) => ({
  cluster: question.cluster,
  ...(base.prefixBase64 === undefined ? { prefix: base.prefix } : { prefixBase64: base.prefixBase64 }),
  at: question.at,
  delimiter: '/',
  limit: PAGE_KEYS,
})

async function firstPage(question: LevelQuestion, base: BranchName, signal: AbortSignal): Promise<Level> {
  const { items, nextCursor, meant } = await request('keys', paramsOf(question, base), signal)
  return { base: meant === undefined ? base : { prefix: meant }, items, nextCursor }
}

async function nextPage(question: LevelQuestion, level: Level, signal: AbortSignal): Promise<Level> {
  const cursor = level.nextCursor ?? ''
  const page = await request('keys', { ...paramsOf(question, level.base), cursor }, signal)
  return { base: level.base, items: [...level.items, ...page.items], nextCursor: page.nextCursor }
}

interface Bound {
  /** Restricts the search to this prefix. An empty prefix matches all keys. */
  readonly prefix?: string
  readonly name?: KeyName
}

/** Returns the newest recorded change at or before a revision or time. */
export async function changeBefore(
  cluster: string,
  at: { readonly toRevision: string } | { readonly to: string },
  { prefix, name }: Bound,
  signal?: AbortSignal,
): Promise<Change | null> {
  const page = await request('changes', { cluster, ...at, prefix, ...name, order: 'desc', limit: 1 }, signal)
  return page.items[0] ?? null
}

/** Returns the oldest recorded change at or after a revision. */
export async function changeFrom(
  cluster: string,
  fromRevision: string,
  { prefix, name }: Bound,
  signal?: AbortSignal,
): Promise<Change | null> {
  const page = await request('changes', { cluster, fromRevision, prefix, ...name, order: 'asc', limit: 1 }, signal)
  return page.items[0] ?? null
}
