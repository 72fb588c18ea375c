'use client'

import { useClusters } from '@/app/_client/queries'
import { serverNowMs } from '@/app/_client/serverClock'
import { useSession } from '@/app/_client/session'
import { useApi, useApiItems } from '@/app/_client/useApi'
import { useHasKubernetes, useIsManaged } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { allHistoryHref, ruleHref, screenHref } from '@/lib/contract/plain'
import { ruleTitle } from '@/lib/format/ruleTitle'
import { exactMatchFirst, groupResults, namedFirst, type PaletteGroup, type PaletteItem } from './groupResults'
import { findPages } from './pageIndex'

const MAX_VALUE_SEARCHES = 5
const MAX_RULES = 8

/** The command palette's results. Screens and rules are matched with `text`. The server gets `debouncedText`. */
export function usePaletteResults(
  open: boolean,
  cluster: string | null,
  text: string,
  debouncedText: string,
): { readonly groups: readonly PaletteGroup[]; readonly isSearching: boolean; readonly error: Error | null } {
  const shared = useSharedSearch()
  const { data: clusters = [] } = useClusters()
  const user = useSession().data?.user
  const first = cluster ?? clusters[0]?.name ?? null
  const shouldSearch = open && debouncedText !== ''
  const found = useApi(
    'searchClusters',
    shouldSearch ? { cluster: cluster === null ? undefined : [cluster], q: debouncedText } : null,
  )
  const isSearching = text !== debouncedText || (shouldSearch && found.isPending)
  const rules = useApiItems('alertRules', { cluster: first ?? undefined }, { enabled: open }).data ?? []
  const lowerCaseText = text.toLowerCase()

  const pages = findPages({
    text: lowerCaseText,
    who: user,
    clusters: clusters.map(({ name }) => name),
    cluster: first,
    hasKubernetes: useHasKubernetes(first),
    isManaged: useIsManaged(first),
  }).map(
    ({ title, note, icon, href }): PaletteItem => ({
      id: `page ${title} ${href}`,
      icon,
      label: title,
      note,
      href: `${href}${href.includes('?') ? shared.replace('?', '&') : shared}`,
    }),
  )
  const goTo: PaletteGroup = { heading: 'Go to', items: pages }
  if (!shouldSearch || first === null) return { groups: pages.length === 0 ? [] : [goTo], isSearching, error: null }

  const several = cluster === null && clusters.length > 1
  const inClusters = (found.data?.items ?? []).map((item) => ({ ...item, search: item }))
  const { live, gone, events } = groupResults(inClusters, debouncedText, serverNowMs(), several)
  const inHistory: PaletteItem = {
    id: 'everywhere',
    icon: 'search',
    label: `Changes with “${debouncedText}”`,
    note: several ? 'of all clusters' : 'author, key or what changed',
    href: several ? allHistoryHref({ q: debouncedText }) : screenHref(first, 'history', { q: debouncedText }),
  }
  // The values of each cluster are searched by themselves.
  const inValues = (several ? clusters.slice(0, MAX_VALUE_SEARCHES).map(({ name }) => name) : [first]).map(
    (name): PaletteItem => ({
      id: `values ${name}`,
      icon: 'keys',
      label: `Keys that hold “${debouncedText}” now`,
      note: several ? name : 'in their values',
      href: screenHref(name, 'keys', { q: debouncedText }),
    }),
  )
  const groups: readonly PaletteGroup[] = [
    ...live,
    goTo,
    {
      heading: 'Alert rules',
      items: rules
        .filter(({ name }) => [ruleTitle(name), name].some((label) => label.toLowerCase().includes(lowerCaseText)))
        .map(
          (rule): PaletteItem => ({
            id: `rule ${rule.id}`,
            icon: 'alerts',
            label: ruleTitle(rule.name),
            alias: rule.name,
            note: rule.enabled ? rule.state : 'disabled',
            href: ruleHref(first, rule.id),
          }),
        )
        .sort(exactMatchFirst(text))
        .slice(0, MAX_RULES),
    },
    gone,
    events,
    { heading: 'Search history', items: [inHistory] },
    { heading: 'Search values', items: inValues },
  ]
  return { groups: namedFirst(groups, text), isSearching, error: found.error }
}
