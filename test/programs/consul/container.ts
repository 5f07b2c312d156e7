import { freePort } from '../ports';
import { httpRequest } from '../http';
import { type Log, noLog } from '../log';
import { MissingPart } from '../missingPart';
import { findOnPath, run, startProcess } from '../processes';
import { waitFor } from '../wait';

/** A fixed version, not `latest`. */
const image = 'hashicorp/consul:1.20';
/** The image may have to be pulled first. */
const startTimeoutMs = 300_000;

/**
 * Starts Consul in a container on the user's Docker engine, for `npm start` on systems without the package.
 *
 * @throws MissingPart if there is no engine, or the image does not run
 */
export async function startConsulContainer(
  log: Log = noLog,
): Promise<{ address: string; stop: () => Promise<void> }> {
  const docker = findOnPath('docker');
  if (docker === undefined) throw new MissingPart('docker', 'There is no docker on PATH.');
  await run(docker, ['version', '--format', '{{.Server.Version}}']).catch((error: unknown) => {
    throw new MissingPart('docker', `No Docker engine answers: ${String(error)}`);
  });
  const port = await freePort();
  const name = `cluster-backup-sandbox-${port}`;
  log(`Starting Consul from the image ${image}, which Docker downloads if it is missing`);
  const publish = `127.0.0.1:${port}:8500`;
  const agent = ['agent', '-dev', '-client=0.0.0.0'];
  const container = startProcess(docker, [
    'run',
    '--rm',
    '--name',
    name,
    '-p',
    publish,
    image,
    ...agent,
  ]);
  const stop = async (): Promise<void> => {
    await run(docker, ['rm', '--force', name]).catch(() => undefined);
    await container.stop();
  };
  const address = `http://127.0.0.1:${port}`;
  try {
    await waitFor(
      'Consul in its container',
      async () => {
        const reply = await httpRequest(`${address}/v1/status/leader`);
        return reply.status === 200 && reply.body.toString() !== '""' ? true : undefined;
      },
      {
        timeoutMs: startTimeoutMs,
        giveUp: () => (container.ended() ? container.output() : undefined),
      },
    );
  } catch (error) {
    await stop();
    throw new MissingPart('docker', `The image ${image} did not run. ${String(error)}`);
  }
  return { address, stop };
}
