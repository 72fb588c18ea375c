import { describeGrantScope } from '@/app/_client/describeGrantScope'
import { formatTimestamp, plural } from '@/app/_client/format'
import type { Column } from '@/app/_ui/DataTable'
import type { ApiToken, User } from '@/lib/contract'

const ranks = { admin: 0, editor: 1, viewer: 2, sender: 3 } as const
const formatOptionalTime = (time: string | null, nowMs: number, otherwise: string) =>
  time === null ? otherwise : formatTimestamp(Date.parse(time), nowMs)

function permissionColumns<T extends User | ApiToken>(): readonly Column<T>[] {
  return [
    {
      id: 'role',
      narrow: 'side',
      head: 'Role',
      width: '88px',
      sort: ({ role }) => ranks[role],
      text: ({ role }) => role,
      cell: ({ role }) => role,
    },
    {
      id: 'limits',
      head: 'For',
      width: 'minmax(140px, 2fr)',
      sort: (one) => describeGrantScope(one),
      cell: (one) => <span title={describeGrantScope(one)}>{describeGrantScope(one)}</span>,
    },
  ]
}

export function userColumns(nowMs: number): readonly Column<User>[] {
  return [
    {
      id: 'name',
      narrow: 'title',
      head: 'Name',
      width: 'minmax(140px, 2fr)',
      sort: ({ name }) => name.toLowerCase(),
      cell: (user) => (
        <div>
          <span title={user.name}>{user.name}</span>
          <small>{user.source === 'oidc' ? 'provider' : user.hasPassword ? 'password' : 'no password yet'}</small>
        </div>
      ),
    },
    ...permissionColumns<User>(),
    {
      id: 'seen',
      head: 'Last seen',
      width: '140px',
      sort: ({ seenAt }) => (seenAt === null ? 0 : Date.parse(seenAt)),
      text: ({ seenAt }) => seenAt ?? '',
      cell: ({ seenAt, sessions }) => (
        <div>
          <span title={seenAt ?? undefined}>{formatOptionalTime(seenAt, nowMs, 'never')}</span>
          <small>{sessions.length === 0 ? 'signed out' : plural(sessions.length, 'session')}</small>
        </div>
      ),
    },
  ]
}

export function tokenColumns(nowMs: number, lastColumn: Column<ApiToken>): readonly Column<ApiToken>[] {
  return [
    {
      id: 'name',
      narrow: 'title',
      head: 'Description',
      width: 'minmax(140px, 2fr)',
      sort: ({ name }) => name.toLowerCase(),
      cell: ({ name, createdBy }) => (
        <div>
          <span title={name}>{name}</span>
          <small>{createdBy === null ? '' : `by ${createdBy}`}</small>
        </div>
      ),
    },
    ...permissionColumns<ApiToken>(),
    {
      id: 'used',
      head: 'Last used',
      width: '140px',
      sort: ({ usedAt }) => (usedAt === null ? 0 : Date.parse(usedAt)),
      text: ({ usedAt }) => usedAt ?? '',
      cell: ({ usedAt, expiresAt }) => (
        <div>
          <span title={usedAt ?? undefined}>{formatOptionalTime(usedAt, nowMs, 'never')}</span>
          <small>{formatExpiry(expiresAt, nowMs)}</small>
        </div>
      ),
    },
    lastColumn,
  ]
}

export function formatExpiry(expiresAt: string | null, nowMs: number): string {
  if (expiresAt === null) return 'never expires'
  return `${Date.parse(expiresAt) <= nowMs ? 'ended' : 'ends'} ${formatTimestamp(Date.parse(expiresAt), nowMs)}`
}
