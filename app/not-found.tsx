import { withBasePath } from '@/lib/core/basePath'

export default function NotFound() {
  return (
    <main className="lonely">
      <h1>There is no page at this address</h1>
      <p className="mid">The link may be incomplete.</p>
      <a className="btn" data-tone="plain" href={withBasePath('/')}>
        Open the overview
      </a>
    </main>
  )
}
