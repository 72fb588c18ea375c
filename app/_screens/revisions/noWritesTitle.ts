import { caveatsIn } from '@/app/_client/responseCaveats'

/** Explains a count of zero. A range within an interval can have none of its share, although writes can lie in it. */
export const noWritesTitle = (response: unknown): string =>
  caveatsIn(response)?.some(({ kind }) => kind === 'unobserved')
    ? 'No write is known to lie in this range'
    : 'No writes are stored for this range'
