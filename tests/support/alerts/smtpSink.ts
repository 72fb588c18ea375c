import { type AddressInfo, createServer, type Socket } from 'node:net'
import { createSecureContext, TLSSocket } from 'node:tls'
import { onTestFinished } from 'vitest'

/** A minimal SMTP server on loopback that accepts and stores every mail. */
export interface SmtpSink {
  readonly port: number
  readonly mails: { from: string; to: string[]; data: string; login: string | null; encrypted: boolean }[]
  /** Replies that replace the normal one. The key is a full command line, or `RCPT`, `DATA`, `AUTH` or `GREETING`. */
  readonly refusals: Map<string, string>
  /** The host names that clients sent in EHLO. */
  readonly greetings: string[]
}

/** Starts the server. With a certificate it offers STARTTLS, or uses TLS from the start if `implicit` is set. */
export async function startSmtpSink(certificate?: { cert: Buffer; key: Buffer }, implicit = false): Promise<SmtpSink> {
  const mails: SmtpSink['mails'] = []
  const refusals: SmtpSink['refusals'] = new Map()
  const sockets = new Set<Socket>()
  const greetings: string[] = []

  const serve = (socket: Socket, encrypted: boolean) => {
    let mail = { from: '', to: [] as string[] }
    let login: string | null = null
    let data: string | null = null
    let rest = ''
    const reply = (line: string) => void socket.write(`${line}\r\n`)
    const handleLine = (line: string) => {
      if (data !== null) {
        if (line !== '.') {
          data += `${line}\n`
          return
        }
        mails.push({ ...mail, data, login, encrypted })
        data = null
        mail = { from: '', to: [] }
        return reply(refusals.get('DATA') ?? '250 taken')
      }
      const [command = ''] = line.toUpperCase().split(' ')
      const refusal = refusals.get(command) ?? refusals.get(line)
      if (refusal !== undefined && command !== 'DATA') return reply(refusal)
      if (command === 'EHLO') {
        greetings.push(line.slice('EHLO '.length))
        const tls = certificate !== undefined && !encrypted ? ['250-STARTTLS'] : []
        return reply(['250-sink', ...tls, '250 AUTH PLAIN'].join('\r\n'))
      }
      if (command === 'STARTTLS' && certificate !== undefined) {
        reply('220 go on')
        socket.removeAllListeners('data')
        const secure = new TLSSocket(socket, { isServer: true, secureContext: createSecureContext(certificate) })
        secure.on('error', () => undefined)
        return serve(secure, true)
      }
      if (command === 'AUTH') {
        login = Buffer.from(line.split(' ')[2] ?? '', 'base64')
          .toString('utf8')
          .replaceAll('\0', ':')
        return reply('235 welcome')
      }
      if (command === 'MAIL') mail.from = line.slice('MAIL FROM:'.length)
      if (command === 'RCPT') mail.to.push(line.slice('RCPT TO:'.length))
      if (command === 'DATA') {
        data = ''
        return reply('354 go on')
      }
      if (command === 'QUIT') return void socket.end('221 bye\r\n')
      reply('250 ok')
    }
    socket.on('data', (chunk: Buffer) => {
      const lines = (rest + chunk.toString('utf8')).split('\r\n')
      rest = lines.pop() ?? ''
      for (const line of lines) handleLine(line)
    })
  }

  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => undefined)
    const greet = (ready: Socket, encrypted: boolean) => {
      ready.write(`${refusals.get('GREETING') ?? '220 sink ESMTP'}\r\n`)
      serve(ready, encrypted)
    }
    if (certificate === undefined || !implicit) return greet(socket, false)
    const secure = new TLSSocket(socket, { isServer: true, secureContext: createSecureContext(certificate) })
    secure.on('error', () => undefined)
    secure.once('secure', () => greet(secure, true))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(
    () =>
      new Promise<void>((resolve) => {
        for (const socket of sockets) socket.destroy()
        server.close(() => resolve())
      }),
  )
  return { port: (server.address() as AddressInfo).port, mails, refusals, greetings }
}
