// Saved CIBs: a configuration, played by crm_simulate until everything runs.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { dummy, newFolder, serve, systole } from './cluster.mjs';

/** Statements for many resources: a tenth of them in groups of two. */
export const many = (count) => [
  'rsc_defaults resource-stickiness=100',
  ...Array.from({ length: count }, (_, index) => dummy(`service-${index + 1}`, 'op monitor interval=60s')),
  ...Array.from({ length: count / 20 }, (_, index) => `group pair-${index + 1} service-${2 * index + 1} service-${2 * index + 2}`),
];

/** The file of a running cluster; `events` are options of crm_simulate for what happens then. */
export async function savedCib(size, statements, events = []) {
  const folder = newFolder();
  const [file, wanted] = [join(folder, 'cib.xml'), join(folder, 'wanted.crm')];
  const each = (tag, more = '') => Array.from({ length: size }, (_, index) => `<${tag} id="${index + 1}" uname="node${index + 1}" ${more}/>`).join('');
  writeFileSync(
    file,
    `<cib validate-with="pacemaker-3.9" crm_feature_set="3.20.0" have-quorum="1" dc-uuid="1" admin_epoch="0" epoch="1" num_updates="0">
    <configuration><crm_config/><nodes>${each('node')}</nodes><resources/><constraints/></configuration>
    <status>${each('node_state', 'in_ccm="true" crmd="online" join="member" expected="member"')}</status></cib>`,
  );
  writeFileSync(wanted, ['primitive power stonith:fence_apc', ...statements, ''].join('\n'));
  await systole(['apply', '--force', wanted], { CIB_file: file });
  await systole(['crm_simulate', '-Q', '-x', file, '-S', '-O', file]);
  if (events.length) await systole(['crm_simulate', '-Q', '-x', file, ...events, '-I', file]);
  return file;
}

export const consoleOf = async (file) => (await serve(['console', '--port', '0', '--cib', file])).url;
