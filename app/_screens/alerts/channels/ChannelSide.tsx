'use client'

import type { RefObject } from 'react'
import { useApiItems } from '@/app/_client/useApi'
import { ChannelForm } from './ChannelForm'
import type { ChannelTest } from './TestButton'

interface ChannelSideProps {
  readonly id: string
  readonly onOpen: (id: string | null) => void
  readonly test: ChannelTest
  /** Is kept true while the form has changes that are not saved. */
  readonly isUnsaved?: RefObject<boolean>
}

/** Shows a channel's form, or an empty one if `id` is `new`. A created channel stays open. */
export function ChannelSide({ id, onOpen, test, isUnsaved }: ChannelSideProps) {
  const channel = useApiItems('channels', {}).data?.find((one) => one.id === id) ?? null
  if (channel === null && id !== 'new') return null
  return (
    <ChannelForm
      key={id}
      channel={channel}
      test={test}
      isUnsaved={isUnsaved}
      onClose={() => onOpen(null)}
      onCreated={onOpen}
    />
  )
}
