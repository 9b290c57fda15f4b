# job.sh as a client of the lease API. Under emulation, `exec` and its guard in each container
# would double the time of a run. The first holder saves its name, and each prints what is saved.
use strict;
use IO::Socket::UNIX;
$| = 1;
$SIG{PIPE} = 'IGNORE';

sub now {
  syscall(228, 0, my $time = "\0" x 16);    # clock_gettime, since perl-base lacks Time::HiRes
  my ($seconds, $nanoseconds) = unpack 'qq', $time;
  return $seconds + $nanoseconds / 1e9;
}

sub ask {
  my ($method, $path, $body) = @_;
  my ($agent) = grep { $_ } map { scalar IO::Socket::UNIX->new($_) } </tmp/bellwether*/*.sock>;
  return '' unless $agent;
  printf $agent "%s /v1/leases%s HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s",
    $method, $path, length $body, $body;
  return join '', <$agent>;
}

for (;; sleep 1) {
  my $grant = ask('POST', '', '{"name":"job","waitMs":60000}');
  my ($id, $term) = $grant =~ /"id":"(.+?)".*"term":(\d+)/ or next;
  my $saved;
  for (;;) {
    my $asked = now();
    my ($validMs) = ask('PUT', "/$id") =~ /"validMs":(\d+)/ or last;
    unless ($saved) {
      my $answer = ask('GET', "/$id/saved");
      ask('PUT', "/$id/saved", qq({"value":"$ENV{HOSTNAME}"})) if $answer =~ /"value":null/;
      print "saved $saved\n" if ($saved) = $answer =~ /"value":"(.+?)"/;
    }
    for (1 .. 2) {
      my $at = now();
      print "work $at $ENV{HOSTNAME} $term\n" if $at < $asked + $validMs / 1000;
      select undef, undef, undef, 0.25;
    }
  }
  ask('DELETE', "/$id");
}
