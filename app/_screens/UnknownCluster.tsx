import { EmptyState } from '@/app/_ui/States'

export function UnknownCluster({ name }: { name: string }) {
  return (
    <EmptyState title={`No cluster named ${name} is watched`}>Choose a cluster at the top of the sidebar.</EmptyState>
  )
}
