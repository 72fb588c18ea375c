import { Time } from '@/app/_ui/Figures'

/** Keeps the empty start of a chart from looking like a time without problems. */
export function RemovedStatesNote({ before }: { before: string | undefined }) {
  if (before === undefined) return null
  return (
    <p className="mid">
      Retention or the size limit removed the states before <Time value={before} as="moment" />.
    </p>
  )
}
