import { limits } from '../../core/cluster/limits'
import { type BuiltInRule, minute, rule, stateMeasure } from './build'

export const certificateRules: readonly BuiltInRule[] = [
  rule(
    'etcdCertificateExpiring',
    stateMeasure('certificate-days-left'),
    '<',
    [
      ['warning', limits.certificateDaysLeft.warning, 10 * minute],
      ['critical', limits.certificateDaysLeft.critical, 10 * minute],
    ],
    {
      summary: '{{ cluster }}: TLS certificate {{ labels.expiry }} ({{ labels.endpoint }})',
      description: 'New TLS connections fail with an expired certificate.',
      meaning: 'A server, peer, client or CA certificate expires soon or has expired.',
      impact:
        'New connections that depend on an expired certificate fail. An expired CA affects every certificate it signed.',
      diagnosis: [
        'Run `openssl x509 -noout -subject -enddate -in FILE` on the certificate. With kubeadm, run `kubeadm certs check-expiration`.',
      ],
      mitigation: [
        'Renew the certificate. etcd loads a renewed certificate from its files without a restart.',
        'To replace a CA, add the new CA to every trust bundle and restart the members one at a time. Then renew the certificates.',
      ],
    },
  ),
]
