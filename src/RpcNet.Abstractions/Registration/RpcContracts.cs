using System.ComponentModel;
using System.Runtime.CompilerServices;
using RpcNet.Messages;

namespace RpcNet;

/// <summary>The generated contracts of all loaded assemblies. Module initializers register them, so no reflection is needed.</summary>
public static class RpcContracts
{
    /// <summary>Called by generated module initializers.</summary>
    public static void Register<TService>(RpcContract<TService> contract)
        where TService : class => Register(contract, allowNullMembers: false, preserveDateTime: false);

    /// <summary>Called by generated module initializers, with the options of the <see cref="RpcServiceAttribute"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static void Register<TService>(RpcContract<TService> contract, bool allowNullMembers, bool preserveDateTime)
        where TService : class
    {
        // The generators of all releases make this call, in the assembly that has the contract's codecs and shapes.
        var scope = MessageScope.Of(contract.GetType().Assembly).With(new(allowNullMembers, preserveDateTime));
        foreach (var method in contract.Methods)
        {
            method.BindTo(scope);
        }

        Registered<TService>.Contract = contract;
    }

    /// <summary>Returns the contract of <typeparamref name="TService"/>.</summary>
    /// <exception cref="InvalidOperationException">
    /// The interface has no [RpcService] attribute, or its assembly was built without RpcNet's generator.
    /// </exception>
    public static RpcContract<TService> Get<TService>()
        where TService : class
    {
        if (Registered<TService>.Contract is null)
        {
            RuntimeHelpers.RunModuleConstructor(typeof(TService).Module.ModuleHandle);
            if (Registered<TService>.Contract is null)
            {
                throw new InvalidOperationException(
                    $"{typeof(TService).FullName} isn't an RPC contract. Add [RpcService(\"name\")] to the interface, and build its "
                    + "assembly with a reference to the package RpcNet.Abstractions, which contains the source generator. The generator needs C#: "
                    + "an F# or Visual Basic project can call and implement a contract that a C# project declares.");
            }
        }

        return Registered<TService>.Contract;
    }

    /// <summary>Unlike an entry of a dictionary, this field is unloaded with the contract's assembly.</summary>
    private static class Registered<TService>
        where TService : class
    {
        public static volatile RpcContract<TService>? Contract;
    }
}
