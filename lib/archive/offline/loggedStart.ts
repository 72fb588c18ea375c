import { type StartSettings, settingsOfStart } from '../../doctor/settings'

/** Collects the command line and the environment that etcd logs before it starts. The parser drops their values. */
export class LoggedStart {
  #args: string[] | null = null
  #hasFile = false
  #env: Record<string, string | undefined> = {}

  take(message: string, raw: string): void {
    // etcd then ignores the command line and the variables, also if a variable names the file.
    if (message.startsWith('loaded server configuration')) this.#hasFile = true
    const isCommand = message.startsWith('Running:')
    if (!isCommand && !message.startsWith('recognized and used environment')) return
    // A container runtime or the journal wraps the line in JSON of its own.
    const line = raw.replace(/\\+"/g, '"')
    if (isCommand) {
      const list = /"args": ?\[(.*)\]/.exec(line)?.[1] ?? ''
      this.#args = [...list.matchAll(/"([^"]*)"/g)].slice(1).map(([, word = '']) => word)
      return
    }
    const name = /\bETCD_\w{1,80}/.exec(line)?.[0]
    if (name !== undefined) this.#env[name] = /"variable-value": ?"([^"]*)"/.exec(line)?.[1]
  }

  /** Call it at the line "starting an etcd server". The next lines then belong to the next start. */
  finish(version: string | undefined): Partial<StartSettings> {
    const start =
      this.#args === null || this.#hasFile ? {} : settingsOfStart({ args: this.#args, env: this.#env, version })
    this.#args = null
    this.#hasFile = false
    this.#env = {}
    return start
  }
}
