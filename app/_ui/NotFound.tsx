'use client'

import type { ReactNode } from 'react'
import { useSession } from '../_client/session'
import { UnknownState } from './States'

/** For a user who is limited to some namespaces, the API does not reveal whether an object exists in another one. */
export function NotFound({ title, children }: { title: string; children: ReactNode }) {
  const namespaces = useSession().data?.user?.namespaces
  if (namespaces == null) return <UnknownState title={title}>{children}</UnknownState>
  return <UnknownState title="Not found, or outside your namespaces">You can see {namespaces.join(', ')}.</UnknownState>
}
