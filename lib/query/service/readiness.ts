import { errorMessage } from '../../core/errors'
import { serverContextIfProvided } from './serverContext'

/**
 * The process is ready once the database is open and migrated, and responds to a read. A failed collector does not
 * affect readiness, because the UI is needed to show that failure.
 */
export async function readiness(): Promise<{ ready: boolean; text: string }> {
  const context = serverContextIfProvided()
  if (!context) return { ready: false, text: 'not ready: the database is not open\n' }
  try {
    await context.reader.changeCounters()
    return { ready: true, text: 'ready\n' }
  } catch (error) {
    return { ready: false, text: `not ready: the database is not responding: ${errorMessage(error)}\n` }
  }
}
