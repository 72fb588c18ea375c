import { readFileSync } from 'node:fs'

/** Reads a file of the repository with LF line endings, also in a copy that has CRLF. */
export const readText = (path: string | URL): string => readFileSync(path, 'utf8').replaceAll('\r\n', '\n')
