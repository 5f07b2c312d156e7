import type { Command } from 'commander';
import type { DecryptionOptions } from '../../lookup/source';
import { type KeyOptions, withKeyOptions } from '../../options/keys';

export interface RehearseOptions extends DecryptionOptions, KeyOptions {
  dryRun?: boolean;
  remove?: string;
}

/** The options are apart from the rehearsal, so that a plain `verify` does not load it. */
export function withRehearseOptions(command: Command): Command {
  return withKeyOptions(
    command
      .option('--dry-run', 'for a rehearsal on a platform: show the plan, then exit')
      .option(
        '--yes',
        'for a rehearsal on a platform: do not ask, and remove the new environment afterwards',
      )
      .option(
        '--remove <environment>',
        'remove an environment that an earlier rehearsal left behind',
      ),
  );
}
