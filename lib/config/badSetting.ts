import { AppError } from '../core/errors'

/** Creates the error for an invalid setting. `message` must name the setting and must not contain a credential. */
export function badSetting(subject: string, message: string): AppError {
  return new AppError('BAD_SETTING', message, { subject })
}
