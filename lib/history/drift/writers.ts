import type { Change } from '../../contract'
import { compileAuthorFilter, type PeopleSettings } from '../../contract/history/authors'
import { peopleFilter } from '../../contract/history/heartbeats'
import { controlPlane } from '../../kubernetes/describe/significance'
import type { ChangeRow } from '../../store/store'
import { isToolName } from './configuredVersion'

/** Decides whether a write was made by hand. */

/** `unknown` is a write without a field manager or an author, such as a deletion without an audit log. */
export type Writer = 'hand' | 'automation' | 'unknown'

export function createWriters(settings: PeopleSettings) {
  const { editsForPeople, keepsUser } = peopleFilter(settings)
  const names = (settings.automation ?? []).map((name) => `-${name}`)
  const isUnlisted = compileAuthorFilter({ names, people: false, audited: [], firstReads: [] }).keepsUser
  const isHandClient = (manager: string | null) => editsForPeople(manager) && !isToolName(manager)

  function writerOf({ manager }: ChangeRow, by: Change['by']): Writer {
    if (isToolName(manager) || controlPlane.has(manager ?? '')) return 'automation'
    if (by === undefined) return manager === null ? 'unknown' : isHandClient(manager) ? 'hand' : 'automation'
    const verdicts = [by, ...(by.alternatives ?? [])].map((identity) => {
      const client = manager ?? identity.tool.split(' ')[0] ?? ''
      if (isToolName(client) || controlPlane.has(client)) return false
      // Dashboards and shells in Pods act with a service account, and their edits bypass the tool just the same.
      return keepsUser(identity) || (isHandClient(client) && isUnlisted(identity))
    })
    return verdicts.every(Boolean) ? 'hand' : verdicts.some(Boolean) ? 'unknown' : 'automation'
  }

  return { isHandClient, writerOf }
}

export type Writers = ReturnType<typeof createWriters>
