import type { AuditRequestItem, Change } from '../../contract'
import { timeOf } from '../../core/time/instant'
import type { AuditRequest, ClusterRef } from '../../store'
import { type AuthorName, helmReleasesOnly, type NamedAuthor } from '../../store/interfaces/audit'
import type { ChangeRow } from '../../store/store'
import type { Scope } from '../common/scope'

export function auditItem(request: AuditRequest): AuditRequestItem {
  const { resource, subresource, detail } = request
  const textOrNull = (text: string) => (text === '' ? null : text)
  return {
    id: request.id,
    at: timeOf(request.atMs),
    tookMs: request.tookMs,
    user: request.user,
    actingAs: textOrNull(request.actingAs),
    groups: [...request.groups],
    from: [...request.from],
    tool: toolOf(request.agent),
    agent: request.agent,
    verb: request.verb,
    resource: resource === '' ? detail : subresource === '' ? resource : `${resource}/${subresource}`,
    namespace: textOrNull(request.namespace),
    name: textOrNull(request.name),
    code: request.code === 0 ? null : request.code,
    allowedBy: textOrNull(request.reason),
    deniedBy: textOrNull(request.denial),
    program: resource === '' || detail === helmReleasesOnly ? null : textOrNull(detail),
  }
}

/** Shortens a user agent such as `kubectl/v1.36.4 (linux/amd64) kubernetes/bb826b1` to `kubectl v1.36.4`. */
export function toolOf(agent: string): string {
  const [first = ''] = agent.split(' ')
  const [name = '', version = ''] = first.split('/')
  return /^v?\d/.test(version) && !/^v?0\.0\.0/.test(version) ? `${name} ${version}` : name
}

/** Returns a function that looks up who made each of the given changes, according to the audit log. */
export async function authorsOf(
  scope: Pick<Scope, 'reader'>,
  cluster: ClusterRef,
  rows: readonly Pick<ChangeRow, 'epoch' | 'revision'>[],
) {
  const revisions = rows.map(({ epoch, revision }) => ({ epoch, revision }))
  const found = rows.length === 0 ? [] : await scope.reader.authorNames(cluster, revisions)
  const byRevision = new Map(found.map((author) => [`${author.epoch} ${author.revision}`, author]))
  return ({ epoch, revision }: Pick<ChangeRow, 'epoch' | 'revision'>): Change['by'] => {
    const author = byRevision.get(`${epoch} ${revision}`)
    return author && byOf(author)
  }
}

function byOf({ certainty, candidates: [first, ...alternatives] }: NamedAuthor): NonNullable<Change['by']> {
  return {
    ...clientOf(first),
    certainty,
    ...(alternatives.length > 0 && { alternatives: alternatives.map(clientOf) }),
  }
}

const clientOf = ({ user, actingAs, agent }: AuthorName) => ({
  user,
  actingAs: actingAs || null,
  tool: toolOf(agent),
})
