import type { Command } from 'commander';
import type { WithCli } from '../../cli';

export function repairCommand(program: Command, _withCli: WithCli): void {
  program
    .command('repair')
    .description('show what is broken or unfinished, and offer the step that fixes it')
    .argument('[cluster]', 'name of a cluster of the configuration');
}
