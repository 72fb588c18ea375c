'use client'

import { useEffect, useState } from 'react'
import { formatClock } from '@/app/_client/format'
import { useConnectivity } from '@/app/_client/live/connectivity'
import { retryNow } from '@/app/_client/live/LiveProvider'
import { StatusMark } from '../StatusMark'

/** A banner for when the server does not respond. It shows the age of the data and the time until the next retry. */
export function OfflineBanner() {
  const { asOfMs, nextTryAtMs, needsSignIn } = useConnectivity()
  const leftS = useSecondsTo(asOfMs === null ? null : nextTryAtMs)
  if (asOfMs === null) return null
  const shown = asOfMs === 0 ? 'No data was loaded yet' : `Showing data as of ${formatClock(asOfMs)}`
  if (needsSignIn) {
    return (
      <div className="contact-note" role="status">
        <StatusMark tone="warn" />
        <b>Sign in again.</b>
        <span>The proxy in front of etcdscope no longer accepts this session. {shown}.</span>
        <button type="button" className="link" onClick={() => window.location.reload()}>
          Reload and sign in
        </button>
      </div>
    )
  }
  return (
    <div className="contact-note" role="status">
      <StatusMark tone="warn" />
      <b>etcdscope is not responding.</b>
      <span>
        {shown}
        {leftS === null ? ', retrying' : `, retrying in ${leftS} s`}
      </span>
      <button type="button" className="link" onClick={retryNow}>
        Retry now
      </button>
    </div>
  )
}

/** Counts down the seconds to a time. Returns null once it has passed. */
function useSecondsTo(ms: number | null): number | null {
  const [nowMs, setNowMs] = useState(() => Date.now())
  useEffect(() => {
    if (ms === null) return
    setNowMs(Date.now())
    const timer = setInterval(() => setNowMs(Date.now()), 500)
    return () => clearInterval(timer)
  }, [ms])
  const leftMs = ms === null ? 0 : ms - nowMs
  return leftMs <= 0 ? null : Math.ceil(leftMs / 1000)
}
