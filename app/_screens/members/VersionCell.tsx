'use client'

import { Popover } from 'radix-ui'
import { plural } from '@/app/_client/format'
import { Status, StatusMark } from '@/app/_ui/StatusMark'
import type { Member } from '@/lib/contract'
import { outdatedReason, reviewDate } from '@/lib/core/cluster/etcdReleases'
import { memberName } from '@/lib/core/cluster/memberName'
import { needsPatch } from '@/lib/core/cluster/serverVersion'
import { isSimulated } from '@/lib/core/cluster/simulatedEtcd'

/** Shows a member's version, with a popover that lists its known bugs. Data loss bugs come first. */
export function VersionCell({ member, nowMs }: { member: Member; nowMs: number }) {
  const { version, knownBugs } = member
  if (version === null) return <span className="dim">unknown</span>
  if (isSimulated(version)) return <span title={version}>simulated</span>
  if (knownBugs.length === 0) {
    const outdated = outdatedReason([version], nowMs)
    return (
      <>
        {version}
        <small title={outdated ?? `As of ${reviewDate}`}>{outdated === null ? 'no known bug' : 'bugs unknown'}</small>
      </>
    )
  }
  const dataLossBugs = knownBugs.filter((bug) => needsPatch(version, bug))
  return (
    <Popover.Root>
      {version}
      <Popover.Trigger asChild>
        <button type="button" className="bugs-button" data-tone={dataLossBugs.length > 0 ? 'critical' : 'warn'}>
          <StatusMark tone={dataLossBugs.length > 0 ? 'critical' : 'warn'} size={9} />
          {plural(knownBugs.length, 'bug')}
          <span className="visually-hidden">
            {' '}
            known in {version}, {memberName(member)}
          </span>
        </button>
      </Popover.Trigger>
      <Popover.Portal>
        <Popover.Content
          className="menu bugs"
          align="start"
          sideOffset={4}
          collisionPadding={8}
          aria-label="Known bugs"
        >
          <h3>
            Known bugs in etcd {version}, as of {reviewDate} <span>fixed in</span>
          </h3>
          <ul>
            {knownBugs.map((bug) => (
              <Bug key={bug.title} bug={bug} />
            ))}
          </ul>
        </Popover.Content>
      </Popover.Portal>
    </Popover.Root>
  )
}

function Bug({ bug: { title, meaning, since, fixedIn, losesData } }: { bug: Member['knownBugs'][number] }) {
  return (
    <li>
      <div>
        {losesData ? <Status tone="critical">{title}</Status> : <b>{title}</b>}
        {meaning !== '' && <p>{meaning}</p>}
      </div>
      <small>
        {fixedIn}
        {since !== null && <span>since {since}</span>}
      </small>
    </li>
  )
}
