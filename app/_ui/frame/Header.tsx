'use client'

import { Dialog } from 'radix-ui'
import { useState } from 'react'
import { ZoomButtons } from '@/app/_charts/ZoomButtons'
import { useRange } from '@/app/_client/range'
import { useSession } from '@/app/_client/session'
import { useTimeZone } from '@/app/_client/useTimeZone'
import { useUrlState } from '@/app/_client/useUrlState'
import { IconButton } from '../Button'
import { Icon } from '../Icon'
import { Segmented } from '../Segmented'
import { LiveSwitch } from './LiveSwitch'
import type { NavSection } from './navSections'
import { RangePicker } from './RangePicker'
import { Sidebar } from './Sidebar'

interface HeaderProps {
  readonly title: string
  readonly cluster: string | null
  readonly section: NavSection | null
  readonly onFind: () => void
  readonly hasRange: boolean
}

const axes = [
  { value: 'time', label: 'Time' },
  { value: 'revision', label: 'Revision' },
] as const

/** The page title and the search, axis, range and live controls, which every screen shares. */
export function Header({ title, cluster, section, onFind, hasRange }: HeaderProps) {
  const [state, update] = useUrlState()
  const zone = useTimeZone()
  const { isSettled } = useRange()
  const namespaces = useSession().data?.user?.namespaces?.join(', ')
  return (
    <header className="header">
      <NarrowMenu cluster={cluster} section={section} />
      <h1 data-cluster={cluster ?? 'All clusters'}>{title}</h1>
      {namespaces !== undefined && (
        <small className="header-scope" title={`You can see only these namespaces: ${namespaces}`}>
          Namespaces: {namespaces}
        </small>
      )}
      {/* The controls wait for the time zone and range, because their text and widths depend on both. */}
      {zone !== null && isSettled && (
        <div className="header-controls">
          <button type="button" className="find" aria-keyshortcuts="Control+K" onClick={onFind}>
            <Icon name="search" size={14} />
            <span>Search or jump to</span>
            <kbd>Ctrl K</kbd>
          </button>
          {cluster !== null && hasRange && (
            <Segmented label="X axis" value={state.axis} options={axes} onChange={(axis) => update({ axis })} />
          )}
          {hasRange && <ZoomButtons />}
          {hasRange && <RangePicker zone={zone} />}
          <LiveSwitch hasRange={hasRange} />
        </div>
      )}
    </header>
  )
}

/** Below 640 px, the sidebar becomes a drawer. */
function NarrowMenu({ cluster, section }: { cluster: string | null; section: NavSection | null }) {
  const [open, setOpen] = useState(false)
  return (
    <Dialog.Root open={open} onOpenChange={setOpen}>
      <Dialog.Trigger asChild>
        <IconButton icon="menu" label="Menu" className="only-narrow" />
      </Dialog.Trigger>
      <Dialog.Portal>
        <Dialog.Overlay className="scrim" />
        <Dialog.Content className="rail rail-drawer" aria-describedby={undefined}>
          <Dialog.Title className="visually-hidden">Menu</Dialog.Title>
          <Sidebar cluster={cluster} section={section} onGo={() => setOpen(false)} />
        </Dialog.Content>
      </Dialog.Portal>
    </Dialog.Root>
  )
}
