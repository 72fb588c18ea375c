import { fchmodSync, fstatSync, writeFileSync } from 'node:fs'
import { Writable } from 'node:stream'

/**
 * Makes the file private that the shell has created for `> FILE`, which our umask does not cover. A file with content is
 * a log that several commands append to, and keeps its mode.
 */
export function makeOutputPrivate(): void {
  try {
    const output = fstatSync(process.stdout.fd, { bigint: true })
    if (output.isFile() && output.size === 0n) fchmodSync(process.stdout.fd, Number(output.mode) & 0o700)
  } catch {
    // The file belongs to another account, or its file system has no modes.
  }
}

/** If `process.stdout` is a file, it ignores a partial write, which is how a disk first shows that it is full. */
export function standardOutput(): NodeJS.WritableStream {
  const { stdout } = process
  // Without `bigint`, Node.js keeps the result. If that is a pipe's, the next import does not resolve symbolic links.
  if (!fstatSync(stdout.fd, { bigint: true }).isFile()) return stdout
  // A log line that cannot be written must not crash the process.
  stdout.on('error', () => {})
  return new Writable({
    write(chunk, _encoding, done) {
      try {
        writeFileSync(stdout.fd, chunk)
        done()
      } catch (error) {
        done(error as Error)
      }
    },
  })
}
