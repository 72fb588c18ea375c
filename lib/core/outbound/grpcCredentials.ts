import { ChannelCredentials } from '@grpc/grpc-js'
import { tlsIdentity } from './tlsIdentity'

interface GrpcTls {
  readonly ca: Buffer | null
  readonly cert: Buffer | null
  readonly key: Buffer | null
  readonly rejectUnauthorized: boolean
}

/** Returns TLS credentials for a gRPC channel that verify the server against `name`, which may be an IP address. */
export function grpcCredentials(name: string, { ca, cert, key, rejectUnauthorized }: GrpcTls): ChannelCredentials {
  const { servername, checkServerIdentity } = tlsIdentity(name)
  const credentials = ChannelCredentials.createSsl(ca, key, cert, { rejectUnauthorized, checkServerIdentity })
  // grpc-js sends the target's host as the TLS server name, even an IP address, and has no option to omit it.
  // The connector uses the target for nothing else, so the host is replaced with `servername`.
  const createConnector = credentials._createSecureConnector.bind(credentials)
  credentials._createSecureConnector = (target, ...rest) => createConnector({ ...target, path: servername }, ...rest)
  return credentials
}
