'use client'

import type { ReactNode } from 'react'
import { useSession } from '../_client/session'
import { UnknownState } from './States'

/** The API does not tell a limited user whether an object exists in another namespace. */
export function NotFound({ title, children }: { title: string; children: ReactNode }) {
  const namespaces = useSession().data?.user?.namespaces
  if (namespaces == null) return <UnknownState title={title}>{children}</UnknownState>
  return <UnknownState title="Not found, or outside your namespaces">You can see {namespaces.join(', ')}.</UnknownState>
}
