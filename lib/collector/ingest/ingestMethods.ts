import { methodTable } from '../../store'
import type { Ingest } from './ingest'

export const ingestMethods = methodTable<Ingest>('ingest')({
  cluster: ['follow', 'deriveStored', 'append', 'appendLate', 'fillGap', 'appendPage', 'finishResync'],
})
