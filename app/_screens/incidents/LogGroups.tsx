import { Time } from '@/app/_ui/Figures'
import type { LogGroup } from '@/lib/contract'
import { logGroupSource, logGroupsHeading } from '@/lib/format/logGroup'
import './incidents.css'

/** Quotes the warnings and errors that are new, strongest first. */
export function LogGroups({ groups }: { groups: readonly LogGroup[] }) {
  if (groups.length === 0) return null
  return (
    <section className="log-groups" aria-label={logGroupsHeading}>
      <h3>{logGroupsHeading}</h3>
      {groups.map((group) => (
        <figure key={group.text}>
          <figcaption>
            {logGroupSource(group)}, from <Time value={group.firstAt} />
          </figcaption>
          <blockquote>{group.text}</blockquote>
        </figure>
      ))}
    </section>
  )
}
