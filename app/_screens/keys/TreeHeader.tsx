'use client'

import { useUrlParam } from '@/app/_client/useUrlState'
import { Icon } from '@/app/_ui/Icon'
import { type Sort, sortText } from '@/app/_ui/table'
import { byName } from './prepareTree'

const columns = [
  { id: 'name', head: 'Name', descendingFirst: false },
  { id: 'keys', head: 'Keys', descendingFirst: true },
  { id: 'bytes', head: 'Values', descendingFirst: true },
  { id: 'share', head: 'Share of prefix', descendingFirst: false },
  { id: 'revision', head: 'Revision', descendingFirst: true },
] as const

/** Column headers that sort the rows within each branch. */
export function TreeHeader({ sort }: { sort: Sort }) {
  const [, setSort] = useUrlParam('sort')
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for form controls
    <div className="key-tree-head" role="group" aria-label="Sort by">
      {columns.map(({ id, head, descendingFirst }) => {
        const chosen = sort.column === id
        const next: Sort = { column: id, descending: chosen ? !sort.descending : descendingFirst }
        const isDefault = next.column === byName.column && next.descending === byName.descending
        const direction = chosen ? (sort.descending ? 'descending' : 'ascending') : undefined
        return (
          <span key={id} data-column={id}>
            {id === 'share' ? (
              head
            ) : (
              <button
                type="button"
                className="sort"
                data-direction={direction}
                aria-pressed={chosen}
                title={chosen ? `${direction}, click to reverse` : undefined}
                onClick={() => setSort(isDefault ? null : sortText(next), 'replace')}
              >
                {head}
                {chosen && <Icon name="down" size={12} />}
              </button>
            )}
          </span>
        )
      })}
    </div>
  )
}
