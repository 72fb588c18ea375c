import { fstatSync, writeFileSync } from 'node:fs'
import { Writable } from 'node:stream'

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
