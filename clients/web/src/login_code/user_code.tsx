import './login_code.css';

/** The short code, alike on both devices. */
export function UserCode({ code }: { code: string }) {
  return (
    <p class="user-code">
      <bdi dir="ltr" translate={false}>
        {code}
      </bdi>
    </p>
  );
}
