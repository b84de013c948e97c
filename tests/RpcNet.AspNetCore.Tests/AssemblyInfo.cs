using RpcNet.AspNetCore.Tests.Support;

[assembly: AssemblyFixture(typeof(Browser))]
