'use client'

import { useState } from 'react'
import { formatCount } from '@/app/_client/format'
import { useRange } from '@/app/_client/range'
import { useApi } from '@/app/_client/useApi'
import { useHasKubernetes } from '@/app/_client/useContents'
import { FilterMenu, FilterValues } from '@/app/_ui/FilterMenu'
import { typeLabel } from '@/lib/format/changeLabels'
import { AuthorValues } from './AuthorValues'
import {
  enumFilterValues,
  type FilterName,
  filterLabels,
  type ListFilter,
  listFilters,
  type TextFilter,
  typeLabelsOf,
} from './historyFilters'
import type { FilterActions } from './useHistoryFilters'

const offeredFilters: readonly FilterName[] = [
  'resource',
  'namespace',
  'name',
  'author',
  'manager',
  'user',
  'op',
  'significance',
  'prefix',
  'key',
]
const kubernetesFilters: readonly FilterName[] = ['namespace', 'author', 'manager', 'user']
const isList = (name: FilterName): name is ListFilter => listFilters.some((one) => one === name)
/** The filters whose suggested values come with a count over the whole time range. */
type CountedFilter = 'resource' | 'namespace' | 'manager'
const isCounted = (name: ListFilter): name is CountedFilter =>
  name === 'resource' || name === 'namespace' || name === 'manager'

/**
 * The menu that adds a filter to the change log. It suggests values that occur in the time range. If `cluster` is null,
 * the log covers all clusters and the user must type the values.
 */
export function AddFilter({ cluster, actions }: { cluster: string | null; actions: FilterActions }) {
  const hasKubernetes = useHasKubernetes(cluster)
  const body = (name: FilterName, done: () => void) => {
    if (!isList(name)) return <TextValue name={name} actions={actions} onDone={done} />
    if (name === 'author') {
      return cluster === null ? (
        <TextValue name={name} actions={actions} onDone={done} />
      ) : (
        <AuthorValues cluster={cluster} actions={actions} />
      )
    }
    if (isCounted(name)) {
      return cluster === null ? (
        <TextValue name={name} actions={actions} onDone={done} />
      ) : (
        <CountedValues cluster={cluster} name={name} actions={actions} />
      )
    }
    if (name === 'significance') return <TypeValues actions={actions} />
    return <Values name={name} actions={actions} values={enumFilterValues[name].map((value) => ({ value }))} />
  }
  return (
    <FilterMenu
      dimensions={offeredFilters
        .filter((name) => hasKubernetes || !kubernetesFilters.includes(name))
        .map((name) => ({ id: name, label: filterLabels[name], body: (done) => body(name, done) }))}
    />
  )
}

const maxOffered = 500

function CountedValues({ cluster, name, actions }: { cluster: string; name: CountedFilter; actions: FilterActions }) {
  const { from, to } = useRange().params
  const counts = useApi('filterValues', { cluster, by: name, from, to }, { isAuxiliary: true })
  const values = (counts.data?.items ?? [])
    .slice(0, maxOffered)
    .map(({ value, changes }) => ({ value, note: formatCount(changes) }))
  return <Values name={name} actions={actions} values={values} loading={counts.isPending} />
}

function TypeValues({ actions }: { actions: FilterActions }) {
  const types = enumFilterValues.significance
  return (
    <FilterValues
      label={filterLabels.significance}
      chosen={typeLabelsOf(actions.filters.lists.significance)}
      onChange={(labels) =>
        actions.setList(
          'significance',
          types.filter((one) => labels.includes(typeLabel(one))),
        )
      }
      values={typeLabelsOf(types).map((value) => ({ value }))}
    />
  )
}

interface ValuesProps {
  readonly name: ListFilter
  readonly actions: FilterActions
  readonly values: readonly { readonly value: string; readonly note?: string }[]
  readonly loading?: boolean
}

function Values({ name, actions, values, loading = false }: ValuesProps) {
  return (
    <FilterValues
      label={filterLabels[name]}
      chosen={actions.filters.lists[name]}
      onChange={(chosen) => actions.setList(name, chosen)}
      values={values}
      loading={loading}
    />
  )
}

const placeholders: Readonly<Record<TextFilter | CountedFilter | 'author', string>> = {
  author: 'ada@example.com, -ci-*',
  resource: 'deployments, configmaps',
  namespace: 'shop, payments',
  manager: 'kubectl, argocd-controller',
  name: 'Exact object name',
  user: 'Part of a user name, client or address',
  prefix: 'Start of a key',
  key: 'Exact key',
  keyBase64: 'The key in base64',
}

function TextValue({
  name,
  actions,
  onDone,
}: {
  name: keyof typeof placeholders
  actions: FilterActions
  onDone: () => void
}) {
  const [text, setText] = useState(isList(name) ? actions.filters.lists[name].join(', ') : actions.filters.texts[name])
  return (
    <form
      className="filter-text"
      onSubmit={(event) => {
        event.preventDefault()
        if (isList(name))
          actions.setList(
            name,
            text.split(/[,\s]+/).filter((part) => part !== ''),
          )
        // A key can begin or end with a space, and "Copy key" copies it.
        else actions.setText(name, name === 'key' ? text : text.trim())
        onDone()
      }}
    >
      <label>
        <span className="menu-label">{filterLabels[name]}</span>
        <input
          // biome-ignore lint/a11y/noAutofocus: the user has just opened this field
          autoFocus
          className="mono"
          placeholder={placeholders[name]}
          value={text}
          spellCheck={false}
          onChange={(event) => setText(event.target.value)}
        />
      </label>
      <button type="submit" className="btn" data-tone="ink">
        Apply
      </button>
    </form>
  )
}
