using System.Runtime.InteropServices;

namespace RpcNet.Transports.Ngtcp2.Internal.Native;

/// <summary>The Linux system calls of the I/O loop. Numbers are those of 64-bit Linux.</summary>
internal static unsafe partial class LibC
{
    private const string Library = "libc";

    public const int AfInet = 2;
    public const int AfInet6 = 10;
    public const int SockDgram = 2;
    public const int SockNonBlock = 0x800;
    public const int SockCloseOnExec = 0x80000;

    public const int SolSocket = 1;
    public const int SoSndBuf = 7;
    public const int SoRcvBuf = 8;
    public const int SoReusePort = 15;
    public const int SoSndBufForce = 32;
    public const int SoRcvBufForce = 33;
    public const int SoAttachReusePortFilter = 51;
    public const int SoBindToInterfaceIndex = 62;

    public const int IpProtoIp = 0;
    public const int IpTos = 1;
    public const int IpPktInfo = 8;
    public const int IpMtuDiscover = 10;
    public const int IpRecvTos = 13;
    public const int PmtuDiscoverProbe = 3;

    public const int IpProtoIpv6 = 41;
    public const int Ipv6MtuDiscover = 23;
    public const int Ipv6V6Only = 26;
    public const int Ipv6RecvPktInfo = 49;
    public const int Ipv6PktInfo = 50;
    public const int Ipv6RecvTClass = 66;
    public const int Ipv6TClass = 67;

    public const int SolUdp = 17;
    public const int UdpSegment = 103;
    public const int UdpGro = 104;

    public const short PollIn = 1;
    public const short PollOut = 4;

    public const int EventFdNonBlock = 0x800;
    public const int EventFdCloseOnExec = 0x80000;
    public const int EpollCloseOnExec = 0x80000;
    public const int TimerCloseOnExec = 0x80000;
    public const int ClockMonotonic = 1;
    public const int ClockThread = 3;
    public const int UsageOfThread = 1;

    // struct rusage, in fields of 64 bits. musl reserves 16 more than the kernel fills.
    public const int UsageFields = 34;
    public const int UsageVoluntarySwitches = 16;

    public const int EpollAdd = 1;
    public const int EpollDelete = 2;
    public const uint EpollIn = 1;

    public const int ErrNo_Intr = 4;
    public const int ErrNo_Io = 5;
    public const int ErrNo_Again = 11;
    public const int ErrNo_Access = 13;
    public const int ErrNo_Invalid = 22;
    public const int ErrNo_SystemFiles = 23;
    public const int ErrNo_ProcessFiles = 24;
    public const int ErrNo_MsgSize = 90;
    public const int ErrNo_AddrInUse = 98;
    public const int ErrNo_AddrNotAvail = 99;
    public const int ErrNo_NetDown = 100;
    public const int ErrNo_NetUnreach = 101;
    public const int ErrNo_NoBufs = 105;
    public const int ErrNo_ConnRefused = 111;
    public const int ErrNo_HostUnreach = 113;

    [LibraryImport(Library, EntryPoint = "sched_getaffinity")]
    public static partial int GetAffinity(int thread, nuint length, byte* mask);

    [LibraryImport(Library, EntryPoint = "socket", SetLastError = true)]
    public static partial int Socket(int family, int type, int protocol);

    [LibraryImport(Library, EntryPoint = "bind", SetLastError = true)]
    public static partial int Bind(int fd, byte* address, uint length);

    [LibraryImport(Library, EntryPoint = "connect", SetLastError = true)]
    public static partial int Connect(int fd, byte* address, uint length);

    [LibraryImport(Library, EntryPoint = "getsockname", SetLastError = true)]
    public static partial int GetSockName(int fd, byte* address, uint* length);

    [LibraryImport(Library, EntryPoint = "setsockopt", SetLastError = true)]
    public static partial int SetSockOpt(int fd, int level, int option, void* value, uint length);

    [LibraryImport(Library, EntryPoint = "getsockopt")]
    public static partial int GetSockOpt(int fd, int level, int option, void* value, uint* length);

    [LibraryImport(Library, EntryPoint = "close", SetLastError = true)]
    public static partial int Close(int fd);

    [LibraryImport(Library, EntryPoint = "read", SetLastError = true)]
    public static partial nint Read(int fd, void* buffer, nuint length);

    [LibraryImport(Library, EntryPoint = "write", SetLastError = true)]
    public static partial nint Write(SafeHandle fd, void* buffer, nuint length);

    [LibraryImport(Library, EntryPoint = "eventfd", SetLastError = true)]
    public static partial int EventFd(uint initial, int flags);

    [LibraryImport(Library, EntryPoint = "timerfd_create")]
    public static partial int TimerCreate(int clock, int flags);

    /// <param name="times">The interval, then the first expiry.</param>
    [LibraryImport(Library, EntryPoint = "timerfd_settime")]
    public static partial int TimerSet(SafeHandle timer, int flags, TimeSpec* times, TimeSpec* previous);

    [LibraryImport(Library, EntryPoint = "clock_gettime")]
    public static partial int ClockGetTime(int clock, TimeSpec* time);

    [LibraryImport(Library, EntryPoint = "getrusage")]
    public static partial int GetUsage(int who, long* usage);

    [LibraryImport(Library, EntryPoint = "ppoll", SetLastError = true)]
    public static partial int PPoll(PollFd* fds, nuint count, TimeSpec* timeout, nint signalMask);

    [LibraryImport(Library, EntryPoint = "epoll_create1", SetLastError = true)]
    public static partial int EpollCreate(int flags);

    [LibraryImport(Library, EntryPoint = "epoll_ctl", SetLastError = true)]
    public static partial int EpollControl(int epoll, int operation, int fd, void* epollEvent);

    [LibraryImport(Library, EntryPoint = "epoll_wait", SetLastError = true)]
    public static partial int EpollWait(int epoll, void* events, int count, int timeoutMilliseconds);

    [LibraryImport(Library, EntryPoint = "recvmmsg", SetLastError = true)]
    public static partial int RecvMMsg(int fd, MMsgHdr* messages, uint count, int flags, TimeSpec* timeout);

    [LibraryImport(Library, EntryPoint = "sendmsg", SetLastError = true)]
    public static partial nint SendMsg(int fd, MsgHdr* message, int flags);
}
