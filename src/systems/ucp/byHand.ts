import type { HandRestore, HandStep } from '../../core/ports';
import { vendorRepository, versionParts } from './productImages';

/** Restores a backup with the image of UCP or MKE. It runs on the manager itself, so its address is that of the machine. */
export function ucpByHand({ plain, version = 'VERSION' }: HandRestore): HandStep[] {
  const parts = versionParts(version);
  const image = `${parts === undefined ? 'mirantis/ucp' : vendorRepository(parts)}:${version}`;
  return [
    {
      title: 'Restore it on a manager without UCP or MKE',
      commands: `docker --host unix:///var/run/docker.sock container run --rm -i --name ucp --log-driver none \\
  -v /var/run/docker.sock:/var/run/docker.sock ${image} restore < ${plain}`,
      note: 'Run this on the manager itself: it restores to the engine of the machine that it runs on. It does not restore the services and volumes of the swarm.',
    },
  ];
}
