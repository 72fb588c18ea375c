import type { HiddenReads, PeopleSettings } from '../../contract'
import { peopleFilter } from '../../contract/history/heartbeats'
import { releasePrefix } from '../../explain/rules/release'
import { type AuditRequest, helmReleasesOnly } from '../../store/interfaces/audit'

/**
 * Decides which Secret reads are routine. A client chooses its own name, so that never suffices: Helm's request must be
 * for its releases only, and any other reader must be authenticated as automation.
 */

export type RoutineReader = keyof HiddenReads

export function routineReaderOf(people: PeopleSettings): (request: AuditRequest) => RoutineReader | null {
  const { keepsUser } = peopleFilter(people)
  // The `automation` setting can name a client such as kubectl, which a person can still use with a copied token.
  const { isInteractive } = peopleFilter({ peopleClients: people.peopleClients })
  return ({ user, actingAs, agent, name, detail }) => {
    const [client = ''] = agent.split(/[/ ]/)
    if (/^helm(\.exe)?$/i.test(client) && (detail === helmReleasesOnly || name.startsWith(releasePrefix))) return 'helm'
    const isAutomation = !keepsUser({ user, actingAs: actingAs || null })
    return isAutomation && client !== '' && !isInteractive(client) ? 'automation' : null
  }
}
