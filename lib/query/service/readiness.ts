import { errorMessage } from '../../core/errors'
import { servingIfProvided } from './serving'

/**
 * The process is ready once the database is open and migrated, and responds to a read. A failed collector does not
 * affect readiness, because the UI is needed to show that failure.
 */
export async function readiness(): Promise<{ ready: boolean; text: string }> {
  const serving = servingIfProvided()
  if (!serving) return { ready: false, text: 'not ready: the database is not open\n' }
  try {
    await serving.reader.pulses()
    return { ready: true, text: 'ready\n' }
  } catch (error) {
    return { ready: false, text: `not ready: the database is not responding: ${errorMessage(error)}\n` }
  }
}
