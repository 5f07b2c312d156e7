import { randomInt } from 'node:crypto';
import { RELAY_LABEL } from '../engine/relayObjects';
import { RELAY_PORT } from '../engine/relayPool';
import gatewayScript from './gateway.script.js';
import taskScript from './task.script.js';

/** Without a heartbeat for this long, the gateway and each task end. A link may be silent for 50 seconds. */
export const LEASE_SECONDS = 90;

const ENGINE_SOCKET = { Type: 'bind', Source: '/var/run/docker.sock', Target: '/engine.sock' };

export interface RelayIdentity {
  /** Of the gateway, the secret, the network and the service. */
  name: string;
  image: string;
  managerId: string;
  /** A drained or paused manager can't join an overlay network, so each task listens at its node's own address instead. */
  onNodes: { port: number; addresses: readonly string[] } | undefined;
}

/** A plain container, because it has to outlast the service. */
export function gatewayDefinition({ name, image, managerId, onNodes }: RelayIdentity) {
  return {
    Image: image,
    Labels: { [RELAY_LABEL]: managerId },
    Entrypoint: ['node', '-e', gatewayScript, name, RELAY_LABEL, managerId, String(LEASE_SECONDS)],
    User: '0:0',
    OpenStdin: true,
    StopSignal: 'SIGTERM',
    Healthcheck: { Test: ['NONE'] },
    HostConfig: {
      AutoRemove: true,
      NetworkMode: onNodes ? 'host' : 'none',
      Mounts: [ENGINE_SOCKET, { Type: 'tmpfs', Target: '/run/secrets' }],
      ReadonlyRootfs: true,
      LogConfig: { Type: 'none' },
      // SELinux and remapped users would keep it from the socket.
      SecurityOpt: ['label=disable'],
      UsernsMode: 'host',
    },
  };
}

export function networkDefinition({ name, managerId }: RelayIdentity) {
  return {
    Name: name,
    Labels: { [RELAY_LABEL]: managerId },
    Driver: 'overlay',
    Attachable: true,
    Internal: true,
    // A subnet from the swarm's pool could be the one that a restored network needs.
    IPAM: { Config: [{ Subnet: `100.${randomInt(64, 128)}.${4 * randomInt(64)}.0/22` }] },
    // Between nodes in a VPN or a cloud's private network, packets of the default size are lost.
    Options: { 'com.docker.network.driver.mtu': '1280' },
  };
}

/** @param skippedNodes the IDs of the nodes that need no task */
export function serviceDefinition(
  { name, image, managerId, onNodes }: RelayIdentity,
  secretId: string,
  skippedNodes: readonly string[],
) {
  const Labels = { [RELAY_LABEL]: managerId };
  const { port = RELAY_PORT, addresses = [] } = onNodes ?? {};
  const File = { Name: 'key', UID: '0', GID: '0', Mode: 0o400 };
  return {
    Name: name,
    Labels,
    Mode: { Global: {} },
    EndpointSpec: { Mode: 'dnsrr' },
    TaskTemplate: {
      ContainerSpec: {
        Image: image,
        Labels,
        Command: ['node', '-e', taskScript, String(port), String(LEASE_SECONDS), ...addresses],
        User: '0:0',
        ReadOnly: true,
        Mounts: [ENGINE_SOCKET],
        Secrets: [{ SecretID: secretId, SecretName: name, File }],
        Privileges: { SELinuxContext: { Disable: true } },
        Healthcheck: { Test: ['NONE'] },
      },
      Networks: [{ Target: onNodes ? 'host' : name }],
      Placement: { Constraints: skippedNodes.map((id) => `node.id!=${id}`) },
      RestartPolicy: { Condition: 'none' },
      LogDriver: { Name: 'none' },
    },
  };
}
