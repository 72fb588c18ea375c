import { CopyButton } from '@/app/_ui/CopyButton'
import type { RollbackAdvice } from '@/lib/contract'

export function AdviceList({ label, advice }: { label: string; advice: readonly RollbackAdvice[] }) {
  if (advice.length === 0) return null
  return (
    <ul className="roll-back-warnings" aria-label={label}>
      {advice.map(({ text, command }) => (
        <li key={text}>
          {text} {command && <CopyButton label="Copy the restart command" text={() => command} />}
        </li>
      ))}
    </ul>
  )
}
