'use client'

import { useAlertRules, useClusters, useSearch } from '@/app/_client/queries'
import { useSession } from '@/app/_client/session'
import { useHasKubernetes } from '@/app/_client/useContents'
import { useSharedSearch } from '@/app/_client/useUrlState'
import { allHistoryHref, ruleHref, screenHref } from '@/lib/contract/plain'
import { foundGroups, type Item, type ItemGroup } from './foundItems'
import { findPages } from './pageIndex'

const FOUND = 8

/** `text` is the current input, and `debouncedText` is what the server is searched for. */
export function useFound(
  open: boolean,
  given: string | null,
  text: string,
  rested: string,
): { readonly groups: readonly ItemGroup[]; readonly isLooking: boolean } {
  const shared = useSharedSearch()
  const { data: clusters = [] } = useClusters()
  const who = useSession().data?.user
  const first = given ?? clusters[0]?.name ?? null
  const asks = open && rested !== ''
  const found = useSearch(given, rested, { enabled: asks })
  const isLooking = text !== rested || (asks && found.isPending)
  const rules = useAlertRules(first, { enabled: open }).data ?? []
  const hasKubernetes = useHasKubernetes(first)
  const words = text.toLowerCase()

  const pages = findPages({
    text: words,
    who,
    clusters: clusters.map(({ name }) => name),
    cluster: first,
    hasKubernetes,
  }).map(
    ({ title, note, icon, href }): Item => ({
      id: `page ${href}`,
      icon,
      label: title,
      note,
      href: `${href}${href.includes('?') ? shared.replace('?', '&') : shared}`,
    }),
  )
  const goTo: ItemGroup = { heading: 'Go to', items: pages }
  if (!asks || first === null) return { groups: pages.length === 0 ? [] : [goTo], isLooking }

  const several = given === null && clusters.length > 1
  const inClusters = (found.data?.items ?? []).map((item) => ({ ...item, search: item }))
  const { live, gone } = foundGroups(inClusters, rested, Date.now(), several)
  const groups: readonly ItemGroup[] = [
    ...live,
    goTo,
    {
      heading: 'Alert rules',
      items: rules
        .filter(({ name }) => name.toLowerCase().includes(words))
        .slice(0, FOUND)
        .map((rule) => ({
          id: `rule ${rule.id}`,
          icon: 'alerts',
          label: rule.name,
          note: rule.enabled ? rule.state : 'disabled',
          href: ruleHref(first, rule.id),
        })),
    },
    gone,
    {
      heading: 'Search history',
      items: [
        {
          id: 'everywhere',
          icon: 'search',
          label: `Changes with “${rested}”`,
          note: several ? 'of all clusters' : 'name, key or what changed',
          href: several ? allHistoryHref({ q: rested }) : screenHref(first, 'history', { q: rested }),
        },
      ],
    },
  ]
  return { groups: groups.filter(({ items }) => items.length > 0), isLooking }
}
