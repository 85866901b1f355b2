import Link from 'next/link';
import './style.css';

export const metadata = { title: 'Example application' };

export default function Layout({ children }: LayoutProps<'/'>) {
  return (
    <html lang="en">
      <body>
        <nav>
          <Link href="/">Your workspaces</Link>
          <a href="/api/auth/signout">Sign out</a>
        </nav>
        <main>{children}</main>
      </body>
    </html>
  );
}
