'use client'

import type { ReactNode } from 'react'
import { useUrlParam } from '@/app/_client/useUrlState'
import { Chips, ToggleChip } from '@/app/_ui/Chip'
import { SearchField } from '@/app/_ui/SearchField'

/** The filters of notable requests, which are kept in the URL. Only Secret reads can be routine. */
export function useRequestFilters(hasRoutine: boolean) {
  const [user, namespace, name] = [useUrlParam('user'), useUrlParam('namespace'), useUrlParam('name')]
  const [routine, setRoutine] = useUrlParam('routine')
  const texts = { user: user[0] || undefined, namespace: namespace[0] || undefined, name: name[0] || undefined }
  const showsRoutine = routine === '1'
  return {
    fields: [
      { label: 'Filter requests by user', placeholder: 'User, client or address', state: user },
      { label: 'Filter requests by namespace', placeholder: 'Namespace', state: namespace },
      { label: 'Filter requests by name', placeholder: 'Name', state: name },
    ],
    routine: hasRoutine ? { isShown: showsRoutine, show: (on: boolean) => setRoutine(on ? '1' : null) } : null,
    isSet: Object.values(texts).some(Boolean),
    params: { ...texts, routine: hasRoutine && !showsRoutine ? ('false' as const) : undefined },
  }
}

interface RequestFilterBarProps {
  readonly filters: ReturnType<typeof useRequestFilters>
  readonly hiddenText: string | null
  readonly children: ReactNode
}

export function RequestFilterBar({ filters: { fields, routine }, hiddenText, children }: RequestFilterBarProps) {
  return (
    <div className="request-filters">
      <Chips label="Filters of requests">
        {fields.map(({ label, placeholder, state: [value, set] }) => (
          <SearchField
            key={label}
            label={label}
            placeholder={placeholder}
            value={value ?? ''}
            onChange={(text) => set(text || null, 'replace')}
          />
        ))}
        {routine && (
          <ToggleChip on={routine.isShown} onChange={routine.show}>
            Show routine reads
          </ToggleChip>
        )}
        {children}
      </Chips>
      {hiddenText !== null && <p className="mid">{hiddenText}</p>}
    </div>
  )
}
