import type { LogEntry } from '../store'

/** IPv4 and IPv6 addresses, and user names in the sentences of etcd 3.4. Many lines have no field for them. */
const clientText = /\b\d{1,3}(\.\d{1,3}){3}(:\d+)?|\[[\da-f]*:[\w:.%]*\](:\d+)?|(?<=\b(user:?|common name) ).+/gi
/** etcd copies these fields from the certificate of a rejected client. */
const certificateFields = ['dns-names', 'ip-addresses']

/** Removes the key, the user and the client's address from a log entry, including their copies in its text. */
export function withoutClient<T extends LogEntry>(entry: T): T {
  const { key, prefix, namespace, user, remote, error, details, ...fields } = entry.fields
  const names = [user, remote?.replace(/:\d+$/, '').replace(/[[\]]/g, '')].flatMap((name) => name || [])
  const copies = names.map((name) => new RegExp(`(?<!\\w)${name.replace(/\W/g, '\\$&')}(?!\\w)`, 'g'))
  const hide = (text: string) => [clientText, ...copies].reduce((rest, pattern) => rest.replace(pattern, '…'), text)
  const shown = Object.entries(details ?? {}).filter(([name]) => !certificateFields.includes(name))
  return {
    ...entry,
    message: hide(entry.message),
    fields: {
      ...fields,
      ...(error && { error: hide(error) }),
      ...(details && { details: Object.fromEntries(shown.map(([name, text]) => [name, hide(text)])) }),
      ...(key !== undefined && { isKeyHidden: true }),
    },
  }
}
