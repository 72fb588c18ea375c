import type { Span } from './field'
import { isWords } from './randomText'
import { isCredential } from './values'

/** Finds the passwords that only a program and its short option mark, whether the command is a string or a list. */

const quote = String.raw`(?:\\{0,8}["'])?`
/** Separates two words of a command: in a shell, in a list of YAML or JSON, or in Go's syntax. */
export const wordGap = String.raw`(?:${quote},\s{0,80}|["']?\r?\n[ \t]{0,80}- |[ \t]{1,8}(?:\\\n[ \t]{0,80})?)`
/** The other words of the same command. A semicolon ends it, unless it is in a quoted argument. */
const otherWords = String.raw`(?:(?!&&| \||;["',]{0,2}\s(?![^\n"']{0,200}["'] -)|(?<![\\,])\n(?![ \t]{0,80}- ))[^]){0,300}?`
const word = String.raw`${quote}[^\s"',]{1,200}${wordGap}`
const user = String.raw`${quote}[\w.@-]{1,100}:`

/** The text between a program's option and the password, by the names of the programs. `*` is any ending. */
const options: readonly (readonly [programs: string, option: string])[] = [
  ['mysql* mariadb*', '-p'],
  ['redis-cli valkey-cli keydb-cli', `-a${wordGap}`],
  ['sshpass', `-p${wordGap}?`],
  [
    'mongo mongosh mongodump mongorestore mongoexport mongoimport cqlsh cypher-shell rabbitmqadmin login',
    `-p${wordGap}`,
  ],
  ['sqlcmd mosquitto_* ipmitool', `-P${wordGap}?`],
  ['ldapsearch ldapadd ldapmodify ldapwhoami', `-w${wordGap}`],
  ['curl etcdctl', `(?:-u|--user)(?:=|${wordGap})${user}`],
  ['rabbitmqctl', `(?:add_user|change_password)${wordGap}${word}`],
  ['alias', `set${wordGap}${word}${quote}https?:${word}${word}`],
  ['secret', String.raw`--from-literal(?:=|${wordGap})${quote}[\w.-]{1,100}=`],
]

/** Every match of `commands` contains one of these. */
export const commandHints = [
  ...options.flatMap(([programs]) => programs.replaceAll('*', '').split(' ')),
  'IDENTIFIED ',
  'stats auth',
  ' on >',
]

const beforePassword = [
  ...options.map(
    ([programs, option]) =>
      String.raw`\b(?:${programs.replaceAll(' ', '|').replaceAll('*', '[\\w-]{0,20}')})(?=["'\\,\s])${otherWords}(?<=[\s,]|[\s,]\\{0,8}["'])${option}`,
  ),
  String.raw`\bIDENTIFIED (?:WITH \w{1,40} )?BY (?=["'])`,
  String.raw`\buser [\w.-]{1,100} on >`,
  String.raw`\becho (?:-n )?(?=\S{1,300} \| [^\n|]{0,200}--password-stdin)`,
  String.raw`\bstats auth ${user}`,
]
const commands = new RegExp(
  String.raw`(?:${beforePassword.join('|')})(?:'([^'\n]+)|\\{0,8}"([^"\n]*[^"\n\\])|(?!\$[({]|\{\{|\\\n|[,-]\s)([^\s"']+))`,
  'g',
)

/** A password can begin with a hyphen too. */
export const isFlag = (word: string): boolean =>
  /^--?[A-Za-z]|^--?$/.test(word) && isWords(word.slice(0, 100).split('=', 1)[0] ?? '')

export function passwordsInCommands(text: string): Span[] {
  const spans: Span[] = []
  for (let match = commands.exec(text); match !== null; match = commands.exec(text)) {
    const found = match.findLast((group) => group !== undefined) ?? ''
    const start = commands.lastIndex - found.length
    const isInList = match[3] !== undefined && /,\s+[^\s,]*$/.test(match[0].slice(0, -found.length))
    const password = isInList ? found.replace(/[,\]]$/, '') : found
    if (!password.includes('[redacted,') && isCredential('password', password, 'text'))
      spans.push([start, start + password.length])
  }
  return spans
}
