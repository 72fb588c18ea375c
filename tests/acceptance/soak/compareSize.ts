import { readFileSync } from 'node:fs'
import { linkCodes } from '@/lib/store/codes'
import { openTables } from '../../support/history/databaseTables'

/** The rows that each term of the sizing page counts. */
const countedRows = {
  'An empty database': '(SELECT 1)',
  'Per change': 'change',
  'Per key': 'key',
  'Per incident': 'incident',
  'Per retention step': `chain_link WHERE kind = ${linkCodes.indexOf('retention')}`,
}

/**
 * Returns the size of a SQLite database, and the size that the sizing page gives for its contents. Metrics and activity
 * counts are left out. They grow with the observed time, and the soak test observes only seconds of each day.
 */
export function compareSize(file: string): { bytes: number; expectedBytes: number } {
  const page = readFileSync(new URL('../../../docs/operations/sizing-and-retention.md', import.meta.url), 'utf8')
  const db = openTables(file)
  const numberOf = (sql: string) => Number(db.rows(sql)[0].value)
  try {
    const terms = Object.entries(countedRows).map(([term, rows]) => {
      const [, kilobytes] = new RegExp(`^\\| ${term}\\b[^|]*\\| ([\\d.]+) KB \\|$`, 'm').exec(page)
      return Math.round(1_000 * Number(kilobytes) * numberOf(`SELECT count(*) AS value FROM ${rows}`))
    })
    return {
      bytes: numberOf(`SELECT sum(pgsize) AS value FROM dbstat JOIN sqlite_schema USING (name)
        WHERE tbl_name NOT IN ('series', 'sample_scrape', 'sample', 'sample_rollup', 'sample_page', 'activity')`),
      expectedBytes: terms.reduce((sum, term) => sum + term),
    }
  } finally {
    db.close()
  }
}
