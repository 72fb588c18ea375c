import { type ChildProcess, execFile, spawn } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'

/**
 * Builds a Dockerfile without a container engine. Each stage is a folder that serves as the root file system. The base
 * images are emulated with this machine's files. The `node` image gets all programs. The distroless image gets only
 * Node.js and its libraries.
 */

const run = promisify(execFile)

interface Stage {
  readonly root: string
  folder: string
  user: readonly [uid: number, gid: number]
  readonly env: Record<string, string>
  entrypoint: readonly string[]
  command: readonly string[]
  health: readonly string[]
}

export type Image = Readonly<Stage>

/** `context` is the build context for COPY. The stages are created in `scratch`. */
export async function buildImage(
  dockerfile: string,
  context: string,
  scratch: string,
  buildArguments: Readonly<Record<string, string>> = {},
): Promise<Image> {
  const stages = new Map<string, Stage>()
  let stage: Stage | null = null
  for (const [instruction, text] of instructionsOf(readFileSync(dockerfile, 'utf8'))) {
    if (instruction === 'FROM') {
      const [base = '', , name = 'last'] = text.split(/\s+/).filter((word) => !word.startsWith('--platform='))
      stage = await baseOf(base, path.join(scratch, name))
      stages.set(name, stage)
    } else if (stage === null) throw new Error(`${instruction} appears before FROM`)
    else if (instruction === 'RUN') await runStep(stage, text)
    else if (instruction === 'COPY') copy(stage, text, { context, ignore: `${dockerfile}.dockerignore` }, stages)
    else if (instruction === 'ARG') {
      const [name = '', fallback = ''] = text.split('=')
      stage.env[name] = buildArguments[name] ?? fallback
    } else applyInstruction(stage, instruction, text)
  }
  if (stage === null) throw new Error(`${dockerfile} builds nothing`)
  return stage
}

function instructionsOf(text: string): [string, string][] {
  const lines = text
    .replaceAll(/\\\n/g, ' ')
    .split('\n')
    .map((line) => line.trim())
  return lines.flatMap((line): [string, string][] => {
    const [, instruction, rest] = /^([A-Z]+)\s+(.+)$/.exec(line) ?? []
    return instruction === undefined || rest === undefined ? [] : [[instruction, rest]]
  })
}

function applyInstruction(stage: Stage, instruction: string, text: string): void {
  switch (instruction) {
    case 'WORKDIR':
      stage.folder = path.resolve(stage.folder, text)
      mkdirSync(path.join(stage.root, stage.folder), { recursive: true })
      return
    case 'ENV':
      for (const [, name = '', value = ''] of text.matchAll(/(\w+)=(\S*)/g)) stage.env[name] = value
      return
    case 'USER': {
      const [uid = 0, gid = 0] = text.split(':').map(Number)
      stage.user = [uid, gid]
      return
    }
    case 'CMD':
      stage.command = JSON.parse(text) as string[]
      return
    case 'HEALTHCHECK':
      stage.health = JSON.parse(text.slice(text.indexOf('CMD ') + 4)) as string[]
      return
    case 'VOLUME':
    case 'EXPOSE':
      return
    default:
      throw new Error(`${instruction} is not supported`)
  }
}

/** The host directories that are mounted into the emulated `node` base image, to give it a shell and programs. */
const hostDirectories = ['/usr', '/bin', '/sbin', '/lib', '/lib64', '/etc', '/dev', '/proc']

async function baseOf(name: string, root: string): Promise<Stage> {
  const stage: Stage = { root, folder: '/', user: [0, 0], env: {}, entrypoint: [], command: [], health: [] }
  for (const folder of ['tmp', 'proc', 'dev']) mkdirSync(path.join(root, folder), { recursive: true })
  chmodSync(path.join(root, 'tmp'), 0o1777)
  if (name.startsWith('node:')) {
    for (const folder of [...hostDirectories, '/root']) mkdirSync(path.join(root, folder), { recursive: true })
    // The build needs this machine's registry settings. They do not end up in the final image.
    const npmrc = path.join(process.env.HOME ?? '/root', '.npmrc')
    if (existsSync(npmrc)) cpSync(npmrc, path.join(root, 'root/.npmrc'))
    return stage
  }
  if (!/distroless\/nodejs\d+-debian\d+:nonroot$/.test(name)) throw new Error(`the base image ${name} is not supported`)
  const node = path.join(root, 'nodejs/bin/node')
  mkdirSync(path.dirname(node), { recursive: true })
  cpSync(realpathSync(process.execPath), node)
  const { stdout } = await run('ldd', [process.execPath])
  for (const [library] of stdout.matchAll(/\/\S+/g)) {
    const destination = path.join(root, library)
    mkdirSync(path.dirname(destination), { recursive: true })
    cpSync(realpathSync(library), destination)
  }
  mkdirSync(path.join(root, 'etc'))
  writeFileSync(path.join(root, 'etc/passwd'), 'nonroot:x:65532:65532:nonroot:/home/nonroot:/sbin/nologin\n')
  writeFileSync(path.join(root, 'etc/hosts'), '127.0.0.1 localhost\n')
  return { ...stage, user: [65532, 65532], entrypoint: ['/nodejs/bin/node'], folder: '/home/nonroot' }
}

async function runStep(stage: Stage, command: string): Promise<void> {
  const mounts = hostDirectories.map((folder) => `mount --rbind ${folder} ${stage.root}${folder}`)
  const within = `unshare --root=${stage.root} --wd=${stage.folder} sh -c "$0"`
  const env = { PATH: '/usr/local/bin:/usr/bin:/bin', HOME: '/root', NODE_ENV: 'development' as const, ...stage.env }
  await run('unshare', ['--mount', 'sh', '-ec', [...mounts, within].join('\n'), command], { env, maxBuffer: 1 << 24 })
}

function copy(
  stage: Stage,
  text: string,
  { context, ignore }: { context: string; ignore: string },
  stages: ReadonlyMap<string, Stage>,
): void {
  const words = text.split(/\s+/)
  const options = new Map(
    words.filter((word) => word.startsWith('--')).map((word) => word.split('=') as [string, string]),
  )
  const [source = '', target = ''] = words.filter((word) => !word.startsWith('--'))
  const from = options.get('--from')
  const root = from === undefined ? context : stages.get(from)?.root
  if (root === undefined) throw new Error(`there is no stage ${from}`)
  const found = onlyMatch(path.join(root, source))
  const destination = path.join(stage.root, path.resolve(stage.folder, target))
  const filter = from === undefined ? (file: string) => isInContext(path.relative(context, file), ignore) : undefined
  cpSync(found, destination, { recursive: true, verbatimSymlinks: true, filter })
  const [uid, gid] = (options.get('--chown') ?? '').split(':').map(Number)
  if (uid !== undefined && gid !== undefined && uid > 0) chownSync(destination, uid, gid)
}

/** Applies the ignore file. The last pattern that matches the path or one of its parents wins. */
function isInContext(file: string, ignore: string): boolean {
  const patterns = readFileSync(ignore, 'utf8').match(/^[^#\n].*$/gm) ?? []
  const last = patterns.findLast((pattern) =>
    new RegExp(`^${pattern.replace(/^!/, '').replaceAll('.', '\\.').replaceAll('*', '[^/]*')}(/|$)`).test(file),
  )
  return file === '' || last === undefined || last.startsWith('!')
}

/** Resolves a `*` in the file name to the first matching file. */
function onlyMatch(source: string): string {
  const folder = path.dirname(source)
  const [before = '', after] = path.basename(source).split('*')
  if (after === undefined) return source
  const found = readdirSync(folder).find((name) => name.startsWith(before) && name.endsWith(after))
  if (found === undefined) throw new Error(`COPY finds no ${source}`)
  return path.join(folder, found)
}

/** Runs the image like `docker run --read-only --tmpfs /tmp --volume …:/data`. */
export function runImage(
  image: Image,
  command: readonly string[],
  data: string,
  env: Record<string, string>,
): ChildProcess {
  const { root, folder, user } = image
  const script = [
    `mount --bind ${root} ${root}`,
    `mount -o remount,bind,ro ${root}`,
    `mount -t tmpfs -o mode=1777 tmpfs ${root}/tmp`,
    `mount --bind ${data} ${root}/data`,
    `mount --rbind /proc ${root}/proc`,
    `mount --rbind /dev ${root}/dev`,
    `exec unshare --root=${root} --wd=${folder} --setgid=${user[1]} --setuid=${user[0]} "$0" "$@"`,
  ]
  return spawn('unshare', ['--mount', 'sh', '-ec', script.join('\n'), ...command], {
    env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', NODE_ENV: 'production', ...image.env, ...env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
}
