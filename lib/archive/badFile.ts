import { ScopeError } from '../core/errors'

export const badFile = (message: string) => new ScopeError('BAD_SETTING', message, { subject: 'FILE' })
