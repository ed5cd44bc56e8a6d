extension ReportPage {
    static let style: HTML = """
        :root {
          color-scheme: light dark;
          --page: #fff; --text: #1f2328; --muted: #59636e; --line: #d8dee4; --card: #f6f8fa;
          --good: #1a7f37; --bad: #cf222e; --idle: #9a6700; --critical: #0969da; --bar: #afb8c1;
        }
        @media (prefers-color-scheme: dark) {
          :root {
            --page: #0d1117; --text: #e6edf3; --muted: #9198a1; --line: #30363d; --card: #161b22;
            --good: #3fb950; --bad: #ff7b72; --idle: #d29922; --critical: #58a6ff; --bar: #57606a;
          }
        }
        body { max-width: 1200px; margin: 0 auto; padding: 20px 24px; background: var(--page); color: var(--text); }
        body { font: 13px/1.45 system-ui, sans-serif; overflow-wrap: anywhere; }
        h1 { margin: 0; font-size: 24px; }
        h2 { margin: 22px 0 6px; font-size: 16px; }
        p { margin: 0; }
        a { color: inherit; }
        summary { padding: 3px 0; cursor: pointer; }
        table { width: 100%; border-collapse: collapse; }
        th, td { padding: 4px 12px 4px 0; text-align: left; vertical-align: top; }
        th, .note { color: var(--muted); font-size: 12px; font-weight: normal; }
        h2 .note { margin-left: 8px; }
        .healthy { --state: var(--good); }
        .unhealthy { --state: var(--bad); }
        .stopped { --state: var(--idle); }
        .unknown { --state: var(--muted); }
        .badge { padding: 1px 9px; border: 1px solid; border-radius: 12px; color: var(--state); font-size: 12px; vertical-align: middle; }
        .conditions { display: flex; flex-wrap: wrap; gap: 6px; margin: 10px 0 0; padding: 0; list-style: none; }
        .findings td, .machines tr + tr { border-top: 1px solid var(--line); }
        .findings td:first-child { width: 26%; }
        .machines { table-layout: fixed; }
        .machines tr > :first-child { width: 100px; }
        .machine { margin: 2px 0 4px; padding: 5px 9px; border-left: 4px solid var(--state); background: var(--card); }
        .health { float: right; color: var(--state); }
        .risk { color: var(--idle); font-size: 12px; }
        .timeline { font-size: 12px; }
        .timeline td { padding-block: 0; white-space: nowrap; }
        .timeline th { white-space: nowrap; }
        .timeline tr > :nth-child(3) { text-align: right; }
        .timeline tr > :last-child { width: 100%; min-width: 240px; white-space: normal; }
        .timeline tr:hover { background: var(--card); }
        .axis { display: flex; justify-content: space-between; border-bottom: 1px solid var(--line); }
        .bar, .key { min-width: 2px; height: 10px; margin-top: 4px; border-radius: 2px; background: var(--bar); }
        .key { display: inline-block; width: 16px; margin-left: 8px; }
        .critical { --bar: var(--critical); }
        .failed { --bar: var(--bad); color: var(--bad); }
        """
}
