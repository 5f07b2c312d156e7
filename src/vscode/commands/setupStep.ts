import { commands } from '../../ids';
import { PALETTE_CAPABILITIES as CAN } from './paletteCapabilities';
import type { ClusterEntry } from '../store/clusterStore';
import type { CommandButton } from '../ui/messages/notify';

/** Returns the button for the next step to scheduled, encrypted backups with a copy, if a step is left. */
export function nextSetupStep(entry: ClusterEntry): CommandButton | undefined {
  const { policy, encryption } = entry.config;
  if ((policy?.schedules ?? []).length === 0)
    return ['Schedule Backups…', commands.editPolicy, { entry }];
  if (!CAN.backupFolder(entry) || entry.dependsOnPlatform) return undefined;
  if (!CAN.copies(entry)) return ['Add Location for Copies…', commands.addLocation, { entry }];
  return encryption === 'none'
    ? ['Encrypt Backups…', commands.encryptBackups, { entry }]
    : undefined;
}
