'use client'

import { plural } from '@/app/_client/format'
import type { AuditRequestItem, Change } from '@/lib/contract'
import { certaintyText, formatUser, writerOf } from '@/lib/format/author'
import { objectTitle } from '../objectNames'
import { useAuthor } from './useAuthor'

/** Shows the user, address and client of the request that made a change. Renders nothing without an audit log. */
export function AuthorRows({ cluster, change }: { cluster: string; change: Pick<Change, 'revision' | 'epoch'> }) {
  const { data } = useAuthor(cluster, change)
  if (data?.known !== true) return null
  const { request } = data
  if (request === null) {
    return (
      <>
        <dt>Author</dt>
        {data.by === undefined ? (
          <dd className="dim">
            {data.covered
              ? 'No audit event received so far identifies the author'
              : 'The audit log does not cover the time of this change'}
          </dd>
        ) : (
          <dd>
            <b>{writerOf({ by: data.by, manager: null })}</b> <span className="dim">(the request has expired)</span>
          </dd>
        )}
      </>
    )
  }
  if (data.certainty === 'oneOf') {
    return (
      <>
        <dt>Author</dt>
        <dd>
          <span className="dim">{certaintyText.oneOf}</span>
          <ul className="because">
            {[request, ...data.alternatives].map((candidate) => (
              <li key={`${candidate.id} ${formatUser(candidate)}`}>
                <Requester request={candidate} />
              </li>
            ))}
          </ul>
        </dd>
      </>
    )
  }
  return (
    <>
      <dt>Author</dt>
      <dd>
        <Requester request={request} />
      </dd>
      {data.certainty !== null && (
        <>
          <dt>Confidence</dt>
          <dd className="mid">
            {data.certainty === 'exact' ? 'Exact' : 'Likely'}. {certaintyText[data.certainty]}
          </dd>
        </>
      )}
      {groupsOf(request) !== '' && (
        <>
          <dt>Groups</dt>
          <dd className="mid">{groupsOf(request)}</dd>
        </>
      )}
      {request.allowedBy !== null && (
        <>
          <dt>Allowed</dt>
          <dd className="mid">{request.allowedBy.replace(/^RBAC: allowed by /, 'by ')}</dd>
        </>
      )}
      {data.because.length > 0 && (
        <>
          <dt>Because of</dt>
          <dd>
            <ol className="because">
              {data.because.map((step) => (
                <li key={`${step.change.revision}-${step.change.ordinal}`}>
                  {objectTitle(step.change)}: {step.change.summary}
                  {step.request !== null && (
                    <>
                      , <b>{formatUser(step.request)}</b> with {step.request.tool}
                    </>
                  )}
                </li>
              ))}
            </ol>
          </dd>
        </>
      )}
      {data.refusedBefore.length > 0 && (
        <>
          <dt>Before</dt>
          <dd>
            At least {plural(data.refusedBefore.length, 'denied request')} by the same user in the previous ten minutes
          </dd>
        </>
      )}
    </>
  )
}

/** Omits `system:authenticated`, which every signed-in user belongs to. */
const groupsOf = ({ groups }: AuditRequestItem) => groups.filter((group) => group !== 'system:authenticated').join(', ')

/** Shows who sent a request. Only the last address is verified. The others come from headers that the client sets. */
function Requester({ request }: { request: AuditRequestItem }) {
  const forwarded = request.from.slice(0, -1)
  return (
    <>
      <b>{formatUser(request)}</b> with {request.tool || 'an unnamed client'}
      {request.from.length > 0 && ` from ${request.from.at(-1)}`}
      {forwarded.length > 0 && <span className="dim"> (forwarded for {forwarded.join(', ')}, unverified)</span>}
    </>
  )
}
