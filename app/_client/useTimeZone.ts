'use client'

import { useSyncExternalStore } from 'react'
import { basePath } from '@/lib/core/basePath'
import { setTimeZone, timeZone } from './format'

export type TimeZone = ReturnType<typeof timeZone>

const YEAR_S = 31_536_000
const listeners = new Set<() => void>()

if (typeof document !== 'undefined' && /(^|; )etcdscope-zone=utc\b/.test(document.cookie)) setTimeZone('utc')

export function chooseTimeZone(zone: TimeZone): void {
  setTimeZone(zone)
  // biome-ignore lint/suspicious/noDocumentCookie: the Cookie Store API is not in every browser yet
  document.cookie = `etcdscope-zone=${zone}; path=${basePath || '/'}; max-age=${YEAR_S}; samesite=strict`
  for (const listener of listeners) listener()
}

function subscribe(listener: () => void) {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Null on the server and during hydration. The server must render no time, because its zone is not the user's. */
export const useTimeZone = (): TimeZone | null => useSyncExternalStore(subscribe, timeZone, () => null)

/** Returns the short name of a time zone, such as "EST", "GMT+1" or "UTC". */
export function zoneName(zone: TimeZone, atMs: number): string {
  if (zone === 'utc') return 'UTC'
  const parts = new Intl.DateTimeFormat('en-US', { timeZoneName: 'short' }).formatToParts(atMs)
  return parts.find(({ type }) => type === 'timeZoneName')?.value ?? 'Local'
}
