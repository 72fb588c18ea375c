'use client'

import { plural } from '@/app/_client/format'
import { goTo } from '@/app/_client/navigation'
import { useClustersSelector } from '@/app/_client/queries'
import { useDenialReason } from '@/app/_client/session'
import { sourceLabel } from '@/app/_client/sourceLabel'
import { useSharedSearch } from '@/app/_client/useUrlState'
import type { Cluster } from '@/lib/contract'
import { screenHref } from '@/lib/contract/plain'
import { Icon } from '../Icon'
import { Menu, MenuItem, MenuLabel } from '../Menu'
import { type NavSection, navSections, sectionPath } from './navSections'

/** Abbreviates a cluster's name to two letters of its last word: "eu" for prod-eu-1 and "us" for prod-us-1. */
export function clusterGlyph(name: string | null): string {
  if (name === null) return 'All'
  const parts = name.split(/[^A-Za-z0-9]+/).filter((part) => /[A-Za-z]/.test(part))
  return (parts[parts.length - 1] ?? name).slice(0, 2)
}

const toMenuEntries = (clusters: readonly Cluster[]) =>
  clusters.map((one) => ({
    name: one.name,
    note: one.state === 'archived' ? 'archived' : one.version,
    description: sourceLabel(one),
  }))

export function ClusterSwitcher({ cluster, section }: { cluster: string | null; section: NavSection | null }) {
  const search = useSharedSearch({ isSameCluster: false })
  const data = useClustersSelector(toMenuEntries)
  const clusters = data ?? []
  const chosen = clusters.find((one) => one.name === cluster)
  const mayConnect = useDenialReason('checkConnection') === null
  const first = cluster ?? clusters[0]?.name
  const title = cluster ?? 'All clusters'
  const note =
    cluster === null ? (data === undefined ? ' ' : plural(data.length, 'cluster')) : (chosen?.description ?? ' ')
  const target = section ?? navSections[0]
  return (
    <Menu
      label="Clusters"
      align="start"
      trigger={
        <button type="button" className="switcher" title="Switch cluster">
          <span className="glyph" aria-hidden="true">
            {clusterGlyph(cluster)}
          </span>
          <span className="switcher-text">
            <b>{title}</b>
            <small>{note}</small>
          </span>
          <Icon name="updown" />
        </button>
      }
    >
      <MenuLabel>Clusters</MenuLabel>
      <MenuItem onSelect={() => goTo(`${section?.allClustersPath ?? '/clusters'}${search}`)}>All clusters</MenuItem>
      {clusters.map((one) => (
        <MenuItem
          key={one.name}
          note={one.note ?? ''}
          onSelect={() => target !== undefined && goTo(`${sectionPath(target, one.name)}${search}`)}
        >
          {one.name}
        </MenuItem>
      ))}
      {mayConnect && first !== undefined && (
        <MenuItem onSelect={() => goTo(screenHref(first, 'settings/connect'))}>Connect a cluster…</MenuItem>
      )}
    </Menu>
  )
}
