import { ChannelCredentials } from '@grpc/grpc-js'
import { type Pems, secureContextOf } from './secureContext'
import { tlsIdentity } from './tlsIdentity'

interface GrpcTls extends Pems {
  readonly rejectUnauthorized: boolean
}

/** Returns TLS credentials for a gRPC channel that verify the server against `name`, which may be an IP address. */
export function grpcCredentials(name: string, { ca, cert, key, rejectUnauthorized }: GrpcTls): ChannelCredentials {
  const { servername, checkServerIdentity } = tlsIdentity(name)
  const verify = { rejectUnauthorized, checkServerIdentity }
  // Only `createSsl` applies the environment variables of gRPC for default roots and ciphers.
  const credentials =
    ca === null || process.env.GRPC_SSL_CIPHER_SUITES
      ? ChannelCredentials.createSsl(ca, key, cert, verify)
      : ChannelCredentials.createFromSecureContext(secureContextOf({ ca, cert, key }), verify)
  // grpc-js sends the target's host as the TLS server name, even an IP address, and has no option to omit it.
  // The connector uses the target for nothing else, so the host is replaced with `servername`.
  const createConnector = credentials._createSecureConnector.bind(credentials)
  credentials._createSecureConnector = (target, ...rest) => createConnector({ ...target, path: servername }, ...rest)
  return credentials
}
