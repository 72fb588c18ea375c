'use client'

import { useQueryClient } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { plural } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useSession } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { useUrlParam, writeParams } from '@/app/_client/useUrlState'
import { write } from '@/app/_client/write'
import { Button } from '@/app/_ui/Button'
import { ConfirmButton } from '@/app/_ui/ConfirmButton'
import { DataTable } from '@/app/_ui/DataTable'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { WithSide } from '@/app/_ui/SidePanel'
import { queryState } from '@/app/_ui/States'
import type { ApiToken, SessionResponse, User } from '@/lib/contract'
import { tokenColumns, userColumns } from './accessColumns'
import { TokenForm } from './TokenForm'
import { UserForm } from './UserForm'
import './people.css'

const noUsers: readonly User[] = []
const noTokens: readonly ApiToken[] = []

export function PeopleScreen() {
  const { nowMs } = useRange()
  const signIn = useSession().data?.signIn
  const usersQuery = useApiItems('users', {})
  const tokensQuery = useApiItems('tokens', {})
  const [open, setOpen] = useUrlParam('user')
  const [creating, setCreating] = useUrlParam('new')
  const users = usersQuery.data ?? noUsers
  const tokens = tokensQuery.data ?? noTokens
  const chosen = users.find(({ id }) => id === open) ?? null
  const userTableColumns = useMemo(() => userColumns(nowMs), [nowMs])
  const tokenTableColumns = useMemo(
    () =>
      tokenColumns(nowMs, {
        id: 'delete',
        head: 'Delete',
        width: '92px',
        cell: (token) => <DeleteTokenButton token={token} />,
      }),
    [nowMs],
  )
  const [opened, setOpened] = useState(0)
  const create = (what: string) => {
    setOpened(opened + 1)
    writeParams({ new: what, user: null }, 'push')
  }
  const close = () => (creating === null ? setOpen(null) : setCreating(null))
  const side =
    creating === 'token' ? (
      <TokenForm key={opened} onClose={close} />
    ) : creating === 'user' || chosen !== null ? (
      <UserForm
        key={creating === null ? open : opened}
        user={creating === null ? chosen : null}
        nowMs={nowMs}
        onClose={close}
      />
    ) : null
  return (
    <WithSide side={side} wide>
      <Headline {...headlineOf(signIn, usersQuery.data)} />
      <Panel
        title="Users"
        note="of all clusters"
        flush
        actions={
          <Button icon="plus" onClick={() => create('user')}>
            New user
          </Button>
        }
      >
        {queryState(usersQuery, {
          failed: 'The users could not be loaded',
          isEmpty: users.length === 0,
          empty: { title: 'There are no users yet' },
        }) ?? (
          <DataTable
            id="users"
            label="Users"
            rows={users}
            columns={userTableColumns}
            rowKey={({ id }) => id}
            selectedKey={open}
            onOpen={({ id }) => writeParams({ user: id, new: null }, 'push')}
            defaultSort={{ column: 'name', descending: false }}
            twoLines
          />
        )}
      </Panel>
      <Panel
        title="Tokens"
        note="for scripts and the command line"
        flush
        actions={
          <Button icon="plus" onClick={() => create('token')}>
            New token
          </Button>
        }
      >
        {queryState(tokensQuery, {
          failed: 'The tokens could not be loaded',
          isEmpty: tokens.length === 0,
          empty: { title: 'There are no tokens' },
        }) ?? (
          <DataTable
            id="tokens"
            label="Tokens"
            rows={tokens}
            columns={tokenTableColumns}
            rowKey={({ id }) => id}
            defaultSort={{ column: 'name', descending: false }}
            twoLines
          />
        )}
      </Panel>
    </WithSide>
  )
}

function DeleteTokenButton({ token }: { token: ApiToken }) {
  const client = useQueryClient()
  return (
    <ConfirmButton
      tone="plain"
      label="Delete"
      aria-label={`Delete the token ${token.name}`}
      question={`Delete the token ${token.name}?`}
      action={() =>
        write('deleteToken', { id: token.id }).then(() => client.invalidateQueries({ queryKey: ['access'] }))
      }
    >
      Programs that use it lose access at once.
    </ConfirmButton>
  )
}

function headlineOf(signIn: SessionResponse['signIn'] | undefined, users: readonly User[] | undefined) {
  if (signIn === undefined || users === undefined) return { sentence: 'Users and tokens' }
  if (signIn.ownerOnly) {
    return {
      tone: 'ok' as const,
      sentence: 'Only the account that runs etcdscope needs no sign-in',
      reasons:
        'Other accounts on this machine need a user or a token. To require sign-in from everyone, restart etcdscope with ETCDSCOPE_SIGN_IN=1.',
    }
  }
  if (!signIn.needed) {
    return {
      tone: 'info' as const,
      sentence: 'Sign-in is disabled',
      reasons:
        'Anyone who reaches this address has full access. To require sign-in, restart etcdscope with ETCDSCOPE_SIGN_IN=1 and without ETCDSCOPE_INSECURE.',
    }
  }
  const admins = users.filter(({ role }) => role === 'admin').length
  return { tone: 'ok' as const, sentence: `${plural(users.length, 'user')}, ${plural(admins, 'admin')}` }
}
