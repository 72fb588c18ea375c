'use client'

import { useEffect } from 'react'
import { formatCount } from '../_client/format'
import { useUrlParam } from '../_client/useUrlState'
import { Button } from './Button'

import { PAGE_SIZE, pageOfParam } from './pageOfParam'

/** The request parameters for the current page of a list. The page number is in the URL parameter `page-<id>`. */
export function usePage(id: string): { readonly offset: number; readonly limit: number } {
  return pageOfParam(useUrlParam(`page-${id}`)[0])
}

/** Shows the page controls of a list that is paginated by the server. Renders nothing if the list has one page. */
export function Pager({ id, total }: { id: string; total: number }) {
  const [, setParam] = useUrlParam(`page-${id}`)
  const { offset } = usePage(id)
  const page = offset / PAGE_SIZE + 1
  const last = Math.max(1, Math.ceil(total / PAGE_SIZE))
  // Go to the last page if the URL's page no longer exists. A list can shrink while open, or after a link was saved.
  useEffect(() => {
    if (page > last) setParam(last === 1 ? null : String(last), 'replace')
  }, [page, last, setParam])
  if (last === 1) return null
  const button = (label: string, to: number) => (
    <Button disabled={to === page || to < 1 || to > last} onClick={() => setParam(to === 1 ? null : String(to))}>
      {label}
    </Button>
  )
  return (
    <nav aria-label="Pages" className="flex w-full flex-wrap items-center gap-2">
      <span className="mr-auto" role="status">
        {formatCount(Math.min(total, offset + 1))} to {formatCount(Math.min(total, offset + PAGE_SIZE))} of{' '}
        {formatCount(total)}
      </span>
      <span className="flex gap-2">
        {button('First', 1)}
        {button('Previous', page - 1)}
        {button('Next', page + 1)}
        {button('Last', last)}
      </span>
    </nav>
  )
}
