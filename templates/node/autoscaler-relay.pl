# Connects standard input and output to the first client of a Unix socket: `relay SOCKET`.
# It exits when either side closes, or when another relay has replaced the socket. Its own keeper may then be gone without a trace, and
# the client only dials again once it is disconnected.
use strict;
use warnings;
use IO::Select;
use IO::Socket::UNIX;

my $path = shift;
umask 077;
unlink "$path.$$";
my $listener = IO::Socket::UNIX->new(Local => "$path.$$", Listen => 1) or die "cannot listen at $path: $!\n";
my $inode = (stat "$path.$$")[1];
rename "$path.$$", $path or die "cannot replace $path: $!\n";
$| = 1;

# An HTTP/2 server speaks first, so its greeting has to wait for the client.
my ($client, $greeting) = (undef, "");
while (((stat $path)[1] // 0) == $inode) {
    for my $ready (IO::Select->new(\*STDIN, $client // $listener)->can_read(1)) {
        if ($ready == $listener) {
            $client = $listener->accept or die "cannot accept a client: $!\n";
            print {$client} $greeting;
            next;
        }
        sysread($ready, my $bytes, 65536) or exit;
        if ($ready != \*STDIN) { print $bytes }
        elsif ($client) { print {$client} $bytes }
        else { $greeting .= $bytes }
    }
}
