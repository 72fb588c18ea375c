import type { Span } from './field'
import { isCredential } from './values'

/** Finds the passwords of files in which only their position marks them, also in a script that writes such a file. */

/** The group of a pattern is the password. */
const files: readonly { readonly name: RegExp; readonly line: RegExp }[] = [
  {
    name: /pgpass/i,
    line: /(?<![^\s"'])[^\s:"']{1,255}:(?:\d{1,5}|\*|\$[\w{}()]{1,60})(?::[^\s:]{1,100}){2}:((?:(?!\[redacted, |\\?["'](?:\s|$))\S){1,500})/dg,
  },
  { name: /userlist/i, line: /(?<=^[ \t]{0,80}|')"[^"\n]{1,100}"[ \t]{1,8}"((?:[^"\n]|""){1,500})"/dgm },
  { name: /htpasswd/i, line: /^[\w.@-]{1,100}:([^\s/]\S{12,200})\r?$/dgm },
]

/** The other names have `pass`, which is a hint already. */
export const fileHints = ['userlist']

export const isPasswordFile = (name: string): boolean => files.some((file) => file.name.test(name))

export function passwordsInFile(name: string, text: string): Span[] {
  return files
    .filter((file) => file.name.test(name) || file.name.test(text))
    .flatMap(({ line }) => [...text.matchAll(line)])
    .flatMap(({ 1: password = '', indices }) =>
      indices?.[1] && isCredential('password', password, 'text') ? [indices[1]] : [],
    )
}
