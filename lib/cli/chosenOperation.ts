import { AppError } from '../core/errors'
import { quietly, type Source } from './source/source'

/** Finds the operation that a revision, a change's ID, a commit or a release names. `others` are its older ones. */
export async function chosenOperation(source: Source, cluster: string, given: string) {
  const text = given.trim()
  const isId = /^(e\d+-)?\d+(\.\d+)?$/.test(text)
  // A short commit can have only digits.
  if (isId && !/^\d{7,}$/.test(text)) return { id: text, others: [] }
  const response = await quietly(source).request('search', { cluster, q: text })
  const [newest, ...others] = response.operations
  if (newest !== undefined || isId) return { id: newest?.id ?? text, others }
  const limits = response.caveats.filter(({ kind }) => kind === 'limit').map(({ text }) => text)
  const message = `No recorded sync has the commit ${JSON.stringify(text)}, and no Helm release has that name.`
  throw new AppError('NOT_FOUND', [message, ...limits].join(' '))
}
