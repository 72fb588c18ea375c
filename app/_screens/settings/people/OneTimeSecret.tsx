import { CopyButton } from '@/app/_ui/CopyButton'

/** Shows a link or token that the server returns only once. */
export function OneTimeSecret({ message, secret }: { message: string; secret: string }) {
  return (
    <div className="told-once" role="status">
      <p>{message}</p>
      <code>{secret}</code>
      <CopyButton label="Copy" text={() => secret} />
    </div>
  )
}
