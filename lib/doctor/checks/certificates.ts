import { limits } from '../../core/cluster/limits'
import { listText } from '../../core/text/listText'
import { dayMs } from '../../core/time/lengths'
import { formatSpan } from '../../format/units'
import { type Check, etcdDocs, failed, passed, startedOf, unknown, warning } from '../check'

const warningMs = limits.certificateDaysLeft.doctor.warning * dayMs
const failureMs = limits.certificateDaysLeft.doctor.critical * dayMs

export const certificates: Check = {
  id: 'certificates',
  topic: 'Security',
  title: 'Certificate expiry',
  why: 'After a certificate expires, every new connection fails. The outage often begins only at the next restart.',
  source: `${etcdDocs}/op-guide/security/#notes-for-tls-authentication`,
  run(facts) {
    const { nowMs, unreadCertificates = [], origin } = facts
    const all = (facts.certificates ?? []).toSorted((a, b) => a.expiryMs - b.expiryMs)
    const textOf = ({ name, expiryMs }: (typeof all)[number]) => {
      const span = formatSpan(Math.abs(expiryMs - nowMs))
      return `${name} ${expiryMs > nowMs ? `expires in ${span}` : `expired ${span} ago`}.`
    }
    const [first] = all
    if (first !== undefined && first.expiryMs - nowMs < warningMs)
      return (first.expiryMs - nowMs < failureMs ? failed : warning)(
        all.filter(({ expiryMs }) => expiryMs - nowMs < warningMs).map(textOf),
        'Renew these certificates. etcd reads a new certificate and key at the next handshake, but a new CA only at its start.',
      )
    if (unreadCertificates.length > 0)
      return unknown(...(first ? [textOf(first)] : []), `No certificate was read from ${listText(unreadCertificates)}.`)
    if (first !== undefined) return passed(textOf(first))
    const isPlain = startedOf(facts).every(
      ({ clientUrls, peerUrls }) =>
        peerUrls.length > 0 && ![...clientUrls, ...peerUrls].some((url) => /^https/.test(url)),
    )
    if (isPlain) return null
    return unknown(origin === 'files' ? 'It needs a direct connection to etcd.' : 'No certificate was read.')
  },
}
