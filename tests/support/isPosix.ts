/** Windows has no `sh`, file modes or device files, and only its administrators can create symbolic links. */
export const isPosix = process.platform !== 'win32'
