'use client'

import { useMutation } from '@tanstack/react-query'
import { request } from '@/app/_client/api'
import { describeGrantScope } from '@/app/_client/describeGrantScope'
import { useSession } from '@/app/_client/session'
import { withBasePath } from '@/lib/core/basePath'
import { IconButton } from '../Button'
import { Menu, MenuItem, MenuLabel } from '../Menu'

/** Shows the signed-in user and a sign-out item. It renders nothing for a caller who needs no sign-in. */
export function SessionMenu() {
  const user = useSession().data?.user
  const signOut = useMutation({
    mutationFn: () => request('signOut', {}),
    onSuccess: () => window.location.replace(withBasePath('/sign-in')),
  })
  if (user?.via === 'guest') {
    return (
      <Menu label="You" align="start" trigger={<IconButton icon="user" label="Viewing as a guest" />}>
        <MenuLabel>Guest, viewer of the demo</MenuLabel>
        <MenuItem onSelect={() => window.location.assign(withBasePath('/sign-in'))}>Sign in</MenuItem>
      </Menu>
    )
  }
  if (user === undefined || user === null || user.name === null) return null
  return (
    <Menu label="You" align="start" trigger={<IconButton icon="user" label={`Signed in as ${user.name}`} />}>
      <MenuLabel>
        {user.name}, {user.role} of {describeGrantScope(user)}
      </MenuLabel>
      {user.via === 'session' && user.hasPassword && (
        <MenuItem onSelect={() => window.location.assign(withBasePath('/sign-in/password'))}>Change password</MenuItem>
      )}
      {user.via === 'session' && <MenuItem onSelect={() => signOut.mutate()}>Sign out</MenuItem>}
    </Menu>
  )
}
