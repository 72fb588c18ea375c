/** Returns the next step for a failed TLS handshake. `member` logged the error. */
export function tlsAdvice(error: string, member: string): string {
  if (/private key (type )?does not match/.test(error))
    return `Install the key that belongs to the certificate of ${member}, or restore its previous certificate and key.`
  if (/revoked/.test(error))
    return 'Replace the revoked certificate. If it was revoked by mistake, correct the certificate revocation list.'
  if (/expired|not yet valid/.test(error))
    return 'Check the validity dates of the certificates at both ends with `openssl x509 -text -in FILE`, and the clocks of both hosts.'
  if (/unknown (certificate )?authority/.test(error))
    return 'Check the issuer and the trusted CA at both ends with `openssl x509 -text -in FILE`.'
  if (/is valid for|not valid for any names|IP SANs|does not match any of/.test(error))
    return 'Check the names and addresses in the certificates at both ends with `openssl x509 -text -in FILE`.'
  if (/didn't provide a certificate/.test(error))
    return 'Find out what connects without a certificate, and whether it should have one.'
  return 'Read the error that the other end reports, and inspect the certificates at both ends with `openssl x509 -text -in FILE`.'
}
