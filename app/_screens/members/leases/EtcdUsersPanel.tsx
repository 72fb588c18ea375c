'use client'

import { Fragment, useState } from 'react'
import { useApi } from '@/app/_client/useApi'
import { Button } from '@/app/_ui/Button'
import { Panel } from '@/app/_ui/Panel'
import { LoadingState, queryState, UnknownState } from '@/app/_ui/States'
import type { EtcdUsersResponse } from '@/lib/contract'
import { permissionText } from '@/lib/format/authEdit'

/** Shows etcd's users and roles. They load only on demand, because these requests go through the Raft log. */
export function EtcdUsersPanel({ cluster }: { cluster: string }) {
  const [isRequested, setIsRequested] = useState(false)
  const query = useApi('etcdUsers', { cluster }, { enabled: isRequested })
  return (
    <Panel title="etcd users and roles">
      {isRequested ? (
        (queryState(query, { failed: 'The users could not be loaded' }) ??
        (query.data === undefined ? <LoadingState /> : <Users response={query.data} />))
      ) : (
        <div className="etcd-ask">
          <Button onClick={() => setIsRequested(true)}>Load from etcd</Button>
          <span className="mid">
            These requests change nothing, but etcd writes them to its Raft log. This list is loaded only on demand.
          </span>
        </div>
      )}
    </Panel>
  )
}

function Users({ response }: { response: EtcdUsersResponse }) {
  const { problem, enabled, users, roles } = response
  if (problem !== null) return <UnknownState title="Permission denied or no response">{problem}.</UnknownState>
  return (
    <>
      <p>
        {enabled === null && 'This cluster does not report whether authentication is enabled.'}
        {enabled === false && 'Authentication is disabled. Any client that reaches etcd can read and write every key.'}
        {enabled === true && 'Authentication is enabled for these users and roles.'}
      </p>
      {users.length > 0 && (
        <dl className="kv">
          {users.map(({ name, roles: own }) => (
            <Fragment key={name}>
              <dt>{name}</dt>
              <dd>
                {own.length === 0 && <span className="dim">no role</span>}
                {own.map((role) => (
                  <div key={role}>
                    <b>{role}</b>: {describeRole(role, roles)}
                  </div>
                ))}
              </dd>
            </Fragment>
          ))}
        </dl>
      )}
    </>
  )
}

function describeRole(name: string, roles: EtcdUsersResponse['roles']): string {
  if (name === 'root') return 'full access'
  const permissions = roles.find((role) => role.name === name)?.permissions ?? []
  return permissions.length === 0 ? 'no permissions' : permissions.map(permissionText).join('; ')
}
