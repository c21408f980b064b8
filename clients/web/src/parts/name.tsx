// A person's name. A chosen one is not unique, so the account's name always follows it.

export function Name({ account, shown }: { account: string; shown?: string }) {
  if (!shown) return <bdi>{account}</bdi>;
  return (
    <span class="named">
      <bdi>{shown}</bdi>{' '}
      <bdi class="handle" dir="ltr">
        @{account}
      </bdi>
    </span>
  );
}
