'use client'

import { useApiItems } from '@/app/_client/useApi'
import { ChannelForm } from './ChannelForm'

/** Shows a channel's form, or an empty one if `id` is `new`. A created channel stays open, so that it can be tested. */
export function ChannelSide({ id, onOpen }: { id: string; onOpen: (id: string | null) => void }) {
  const channel = useApiItems('channels', {}).data?.find((one) => one.id === id) ?? null
  if (channel === null && id !== 'new') return null
  return <ChannelForm key={id} channel={channel} onClose={() => onOpen(null)} onCreated={onOpen} />
}
