'use client'

import { useChannels } from '@/app/_client/queries'
import { ChannelForm } from './ChannelForm'

/** The form of the channel with this ID, or of a `new` one. A created channel stays open so that it can be tested. */
export function ChannelSide({ id, onOpen }: { id: string; onOpen: (id: string | null) => void }) {
  const channel = useChannels().data?.find((one) => one.id === id) ?? null
  if (channel === null && id !== 'new') return null
  return <ChannelForm key={id} channel={channel} onClose={() => onOpen(null)} onCreated={onOpen} />
}
