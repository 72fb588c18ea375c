import type { RollbackResponse } from '../contract/plain'

/** Whether the commands work without the file, because they contain their patches. */
export const isFileOptional = ({ file, commands }: Pick<RollbackResponse, 'file' | 'commands'>): boolean =>
  file !== null && commands.length > 0 && !commands.some((command) => command.includes(file.name))
