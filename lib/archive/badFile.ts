import { AppError } from '../core/errors'

export const badFile = (message: string) => new AppError('BAD_SETTING', message, { subject: 'FILE' })
