import { AppError } from '../core/errors'

export const badFile = (message: string) => new AppError('BAD_SETTING', message, { subject: 'FILE' })

/** The content of a file is at fault. Other errors, such as a missing program, say nothing about the content. */
export class DamagedFile extends AppError {
  constructor(message: string) {
    super('UNSUPPORTED', message, { subject: 'FILE' })
  }
}

/** The archive around a database is at fault, so the database itself may be intact where it was copied from. */
export class DamagedArchive extends DamagedFile {}
