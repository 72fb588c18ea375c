import { ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js'
import { settingNames } from '../../config/clusters/settingNames'
import type { ClusterSettings } from '../../config/settings'
import { AppError } from '../../core/errors'
import { grpcCredentials } from '../../core/outbound/grpcCredentials'
import { flowControlWindowBytes, keepaliveIntervalMs, keepaliveTimeoutMs, receiveLimitBytes } from '../limits'
import type { Endpoint } from './endpoint'

/** Throws BAD_SETTING if the certificate, key or CA is not valid. */
export function channelCredentials(endpoint: Endpoint, { tls, origin }: ClusterSettings): ChannelCredentials {
  if (!endpoint.secure) return ChannelCredentials.createInsecure()
  const cert = tls?.cert ?? null
  const key = tls?.key ?? null
  if ((cert === null) !== (key === null)) {
    const message = `A client certificate and its private key are both required. Set ${settingNames(origin, cert ? 'keyFile' : 'certFile')}.`
    throw new AppError('BAD_SETTING', message, { subject: cert ? 'ETCDCTL_KEY' : 'ETCDCTL_CERT' })
  }
  try {
    const rejectUnauthorized = tls?.insecureSkipVerify !== true
    return grpcCredentials(tls?.serverName ?? endpoint.host, { ca: tls?.ca ?? null, cert, key, rejectUnauthorized })
  } catch (error) {
    const message = 'The client certificate, key or CA is not valid PEM, or the key does not match the certificate.'
    throw new AppError('BAD_SETTING', message, { subject: 'ETCDCTL_CERT', cause: error })
  }
}

export const channelOptions: ChannelOptions = {
  'grpc.max_receive_message_length': receiveLimitBytes,
  'grpc-node.flow_control_window': flowControlWindowBytes,
  'grpc.keepalive_time_ms': keepaliveIntervalMs,
  'grpc.keepalive_timeout_ms': keepaliveTimeoutMs,
  // etcd closes connections that ping while no call is open.
  'grpc.keepalive_permit_without_calls': 0,
  'grpc.initial_reconnect_backoff_ms': 200,
  'grpc.max_reconnect_backoff_ms': 2_000,
  // Channels do not share connections, so a hung connection affects only its own channel.
  'grpc.use_local_subchannel_pool': 1,
  // The collector retries failed calls itself. Retries inside gRPC would hide failures from the collector.
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  // Channelz collects statistics for every call, and etcdscope does not use them.
  'grpc.enable_channelz': 0,
  'grpc.enable_http_proxy': 0,
}
