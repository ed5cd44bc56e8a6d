# Sends VRRP packets while the other control plane hosts do the same. Prints `heard ADDRESS` for each of them whose packets arrive, and
# then `sent`. It is Perl because Debian and Ubuntu always have that, and a check must install nothing.
#
# Arguments: own address, seconds, then the addresses of the others.
use strict;
use Socket;

my ($own, $seconds, @others) = @ARGV;
my %unheard = map { $_ => 1 } @others;
my ($group, $link) = (inet_aton('224.0.0.18'), inet_aton($own));
socket(my $socket, AF_INET, SOCK_RAW, 112) or die "cannot open a VRRP socket: $!\n";
# IP_MULTICAST_IF, IP_MULTICAST_TTL and IP_ADD_MEMBERSHIP
setsockopt($socket, 0, 32, $link) && setsockopt($socket, 0, 33, 255) && setsockopt($socket, 0, 35, $group . $link)
    or die "cannot use multicast at $own: $!\n";

# No router has the ID 0, so all of them ignore this advertisement.
my $packet = pack 'C4 n2', 0x31, 0, 1, 0, 100, 0;
# After the last host was heard, it needs a few more rounds to hear this one.
my ($end, $rounds) = (time + $seconds, 5);
while (%unheard ? time < $end : $rounds--) {
    send($socket, $packet, 0, pack_sockaddr_in(0, $group));
    select(undef, undef, undef, 0.2);
    while (my $peer = recv($socket, my $received, 1500, MSG_DONTWAIT)) {
        my $address = inet_ntoa((unpack_sockaddr_in($peer))[1]);
        print "heard $address\n" if delete $unheard{$address};
    }
}
print "sent\n";
