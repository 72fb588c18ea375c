import { cpSync, readdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'

const projectDir = path.resolve(import.meta.dirname, '../../..')

/** Copies the built product into a folder, and gives every script of the web UI a new name, as a new release does. */
export function installUpgrade(folder: string): void {
  const isNeeded = (file: string) => file !== path.join(projectDir, '.next/cache') && !file.endsWith('.map')
  for (const name of ['package.json', 'dist', '.next']) {
    cpSync(path.join(projectDir, name), path.join(folder, name), { recursive: true, filter: isNeeded })
  }
  for (const name of ['node_modules', 'prisma']) symlinkSync(path.join(projectDir, name), path.join(folder, name))

  const build = path.join(folder, '.next')
  const chunks = path.join(build, 'static/chunks')
  const scripts = new Set(readdirSync(chunks).filter((one) => one.endsWith('.js')))
  const renamed = (name: string) => (scripts.has(name) ? `new-${name}` : name)
  for (const name of scripts) {
    renameSync(path.join(chunks, name), path.join(chunks, renamed(name)))
  }
  for (const name of readdirSync(build, { recursive: true, encoding: 'utf8' }).filter((one) =>
    /\.js(on)?$/.test(one),
  )) {
    const file = path.join(build, name)
    writeFileSync(file, readFileSync(file, 'utf8').replace(/(?<=[/"'])[\w.~-]+\.js\b/g, renamed))
  }
}
