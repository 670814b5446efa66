#!/bin/sh
# Stands in for a command of macOS, by the name under which it is called. It refuses the options
# that the synopsis in Apple's manual lacks, and leaves the work to Linux's program.
name=${0##*/}
linux=/private/linux
case $name in
chmod) options=fhvRHLP ;;
chown) options=fhnvxRHLP ;;
cp) options=RHLPfinaclNpSsvXx ;;
date) options=jnRuIz:r:v:f: ;;
df) options=bgHhkmPacIilntYT: ;;
du) options=AclnxHLPghkmasd:B:I:t: ;;
ln) options=LPsFfiwhnv ;;
mv) options=finhv ;;
readlink) options=fn ;;
rm) options=fidIRrvWx ;;
# Its -i takes the next word as an extension, so no call with -i suits both systems.
sed) options=EHalnrue:f: ;;
stat) options=FLnqlrsxf:t: ;;
tail) options=Ffrqvb:c:n:0123456789 ;;
uname)
  "$linux/uname" "$@" | "$linux/sed" 's/Linux/Darwin/; s/x86_64\|aarch64/arm64/'
  exit
  ;;
ifconfig)
  [ "$1" = lo0 ] || exit 1
  [ "${2:-}" != alias ] || exec "$linux/ip" address replace "$3/32" dev lo
  [ "${2:-}" != -alias ] || exec "$linux/ip" address delete "$3/32" dev lo
  "$linux/ip" -4 address show dev lo | "$linux/sed" -n 's|^ *\(inet [0-9.]*\)/.*|\t\1 netmask 0xff000000|p'
  exit
  ;;
rsync)
  [ "$1" = --version ] || exec "$linux/rsync" --protocol=29 "$@"
  echo "rsync  version 2.6.9  protocol version 29"
  exit
  ;;
esac
while getopts ":$options" option; do
  [ "$option" != "?" ] || { echo "$name: illegal option -- $OPTARG" >&2; exit 64; }
done
exec "$linux/$name" "$@"
