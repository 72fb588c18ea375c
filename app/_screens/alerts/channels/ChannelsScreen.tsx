'use client'

import { useMemo } from 'react'
import { useRange } from '@/app/_client/range'
import { useDenialReason } from '@/app/_client/session'
import { useApiItems } from '@/app/_client/useApi'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Button } from '@/app/_ui/Button'
import { DataTable } from '@/app/_ui/DataTable'
import { Headline } from '@/app/_ui/Headline'
import { Panel } from '@/app/_ui/Panel'
import { WithSide } from '@/app/_ui/SidePanel'
import { queryState } from '@/app/_ui/States'
import type { Channel } from '@/lib/contract'
import { ChannelSide } from './ChannelSide'
import { channelColumns } from './channelColumns'
import { channelsSummary } from './channelsSummary'
import { useChannelTest } from './TestButton'
import '../alerts.css'

const none: readonly Channel[] = []

export function ChannelsScreen() {
  const { nowMs } = useRange()
  const query = useApiItems('channels', {})
  const [open, setOpen] = useUrlParam('channel')
  const test = useChannelTest()
  const mayAdd = useDenialReason('createChannel') === null
  const channels = query.data ?? none
  const columns = useMemo(() => channelColumns(nowMs).filter(({ id }) => mayAdd || id !== 'test'), [nowMs, mayAdd])
  const blocked = queryState(query, {
    failed: 'The channels could not be loaded',
    isEmpty: channels.length === 0,
    empty: {
      title: 'No channels yet',
      children: 'A channel sends alerts to a chat, a pager, Alertmanager, a webhook or an email address.',
      action: mayAdd ? { label: 'New channel', onAct: () => setOpen('new') } : undefined,
    },
  })
  const side = open !== null && (
    <ChannelSide id={open} test={test} onOpen={(id) => setOpen(id, id === null ? 'push' : 'replace')} />
  )
  return (
    <WithSide side={side} wide>
      <Headline {...channelsSummary(query.data)} />
      <Panel
        title="Channels"
        note="for alerts of all clusters"
        flush
        actions={
          mayAdd && (
            <Button icon="plus" onClick={() => setOpen('new')}>
              New channel
            </Button>
          )
        }
      >
        {blocked ?? (
          <DataTable
            id="channels"
            label="Channels"
            rows={channels}
            columns={columns}
            rowKey={({ id }) => id}
            selectedKey={open}
            onOpen={({ id }) => setOpen(id)}
            defaultSort={{ column: 'state', descending: false }}
            twoLines
          />
        )}
      </Panel>
    </WithSide>
  )
}
