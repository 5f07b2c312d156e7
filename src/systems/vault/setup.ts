import type { SetupQuestion } from '../../core/ports';
import {
  addressQuestion,
  secretQuestion,
  tlsQuestion,
  tokenChoices,
} from '../shared/http/questions';
import { addressProblem } from '../shared/http/address';
import { DEFAULT_ADDRESS } from './api/address';
import { variablesOf, type VaultProduct } from './products';

/** Returns the questions of *Add Cluster*. */
export function setupQuestions(product: VaultProduct): SetupQuestion[] {
  return [
    addressQuestion({
      field: 'address',
      title: 'Address',
      prompt: `Address of any ${product.name} server of the cluster.`,
      placeholder: `https://${product.id}.example.com:8200`,
      value: DEFAULT_ADDRESS,
      problem: addressProblem,
      reaches: true,
    }),
    tlsQuestion(),
    {
      kind: 'choice',
      title: 'Login',
      prompt: 'Backing up needs a policy with "read" on sys/storage/raft/snapshot.',
      options: [
        ...tokenChoices('Token', ...variablesOf(product, 'TOKEN')),
        {
          label: 'Log in with an AppRole',
          detail: 'Best for scheduled backups: each run gets a new token',
          ask: [
            {
              kind: 'text',
              field: 'roleId',
              title: 'Role ID',
              prompt: 'The role ID of the AppRole.',
            },
            secretQuestion('secretId', 'Secret ID', 'secret ID'),
          ],
        },
      ],
    },
  ];
}
