// The cases of `weir group` and `weir channel audience`, for commands.test.mjs.
import assert from 'node:assert/strict';

async function checkAudience(run, cli) {
  await cli('channel', 'create', 'choir', '--owner', 'gina');
  const [id] = (await cli('group', 'list', '--owner', 'gina')).split(' ');
  await run('choir', 'invited', '--broadcast', 'live', '--guests', 'gus', '--groups', id);
  const live = await run('choir', '--broadcast', 'live');
  assert.equal(live, `audience  invited\nguest     gus\ngroup     ${id}\n`);
  assert.equal(await run('choir'), 'audience  public\n');
  assert.match(await run('choir', 'password', '--password', { input: 'soprano\n' }), /password/);
  assert.match(await run('choir', 'subscribers', '--tier', '2'), /tier +2/);
  await assert.rejects(run('choir', '--guests', ''), /needs an AUDIENCE/);
  await assert.rejects(run('choir', 'invited', '--guests', 'typo,gus,slip'), /typo[^]*slip/);
}

export function addGroupCases(command, cli) {
  let invitation;
  command('group create', async (run) => {
    for (const name of ['gina', 'gus']) await cli('user', 'create', name);
    assert.match(await run('5a'), /^[0-9a-f]{16} +members 0 +5a\n$/);
    await run('Choir', '--owner', 'gina');
  });
  command('group rename', async (run) => assert.match(await run('5a', '6 ä'), /6 ä\n$/));
  command('group list', async (run) => {
    assert.match(await run(), /^.* 6 ä\n$/);
    assert.match(await run('--owner', 'gina'), /^.* Choir\n$/);
  });
  command('channel audience', (run) => checkAudience(run, cli));
  command('group add', async (run) => {
    await assert.rejects(run('6 ä', '-', { input: 'typo\ngus\nA B' }), /line 1: typo[^]*line 3/);
    assert.match(await run('6 ä', '-', { input: 'Name;Login\r\nG. G.;Gina\r\n' }), /members 1 /);
  });
  command('group set', (run) => run('6 ä', '-', { input: 'gus' }));
  command('group members', async (run) => assert.equal(await run('6 ä'), 'gus\n'));
  command('group remove', async (run) => assert.match(await run('6 ä', 'gus'), /members 0 /));
  command('group invite', async (run) => {
    assert.match(await run('6 ä', '--uses', '12'), /^http.*\/-\/join\?invitation=\w{32}\n$/);
  });
  command('group invitations', async (run) => {
    [, invitation] = /^(\w+) +used 0 of 12 /.exec(await run('6 ä'));
    assert.ok(!(await run()).includes(invitation));
  });
  command('group revoke', async (run) => {
    await run(invitation);
    assert.equal(await cli('group', 'invitations', '6 ä'), '');
  });
  command('group delete', async (run) => {
    assert.equal(await run('6 ä'), 'group 6 ä deleted\n');
    await assert.rejects(run('6 ä'), /the site has no group.*add --owner/);
    await assert.rejects(run('6 ä', '--owner', 'gina'), /see weir group list --owner gina/);
  });
}
